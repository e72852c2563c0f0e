/// A host without effects. An object of an entity is created in it once, because only its
/// constructor knows which types it stores, and the first call comes too late for that.
#pragma once

#include "actors/base/random.hpp"
#include "apps/kit/service_node.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/service.hpp>

namespace troupe::apps {

class probe_host final : public detail::host, detail::entity_access, detail::row_access {
public:
  probe_host(std::string service, service_place place)
      : node_{std::move(service), std::move(place)} {}

  [[nodiscard]] const std::string* setting(const std::string& name) const override {
    return node_.setting(name);
  }
  [[nodiscard]] const std::string& node() const override { return node_.name(); }
  [[nodiscard]] std::chrono::system_clock::time_point wall_time() const override {
    return std::chrono::system_clock::time_point{
      node_.context()->clock->wall_time().time_since_epoch()};
  }
  [[nodiscard]] std::uint64_t random_bits() override { return random_(); }
  [[nodiscard]] const attachments& attached() const override { return attached_; }
  [[nodiscard]] std::string trace() const override { return {}; }
  [[nodiscard]] detail::row_access& rows() override { return *this; }
  [[nodiscard]] detail::entity_access* entity() override { return this; }
  [[nodiscard]] std::function<void(const std::function<void()>&)> answering() override {
    return [](const std::function<void()>&) {};
  }
  [[nodiscard]] std::function<void()>
  expect(const detail::expectation&, std::function<void(outcome<void>)>) override {
    return [] {};
  }

  std::uint64_t call(detail::outgoing_call, reply) override { return 0; }
  void cancel(std::uint64_t) override {}
  void log(detail::log_severity, std::string_view, const detail::log_pairs&) override {}
  void measure(detail::measurement, const std::string&, double) override {}
  void after(std::chrono::milliseconds, std::function<void()>) override {}
  void pause(std::chrono::milliseconds, std::function<void(outcome<void>)>) override {}
  void schedule(
    std::string, detail::job_time, detail::outgoing_call,
    std::function<void(outcome<bool>)>) override {}
  void unschedule(std::string, std::function<void(outcome<bool>)>) override {}

private:
  // Tables.
  void get(
    const std::string&, const std::string&, detail::row_recency,
    std::function<void(detail::found_row)>) override {}
  void put(
    const std::string&, const std::string&, detail::row_change,
    std::function<void(outcome<bool>)>) override {}

  // The entity.
  void keep(detail::entity_state&) override {}
  void get(const std::string&, std::function<void(outcome<std::optional<std::string>>)>)
    override {}
  void put(const std::string&, std::optional<std::string>) override {}
  void later(std::uint64_t, const detail::later_options&) override {}
  [[nodiscard]] const std::string& key() const override {
    static const auto none = std::string{};
    return none;
  }
  void erase() override {}
  void cancel_timer(const std::string&) override {}
  void set_expiry(const std::optional<detail::job_time>&) override {}
  void publish(const std::string&, std::string) override {}

  service_node node_;
  random_source random_{0};
  attachments attached_;
};

} // namespace troupe::apps
