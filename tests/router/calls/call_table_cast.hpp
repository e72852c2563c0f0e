/// Providers and a caller for tests of `call_table`.
#pragma once

#include "router/balance/config.hpp"
#include "router/balance/target_group.hpp"
#include "router/calls/call_table.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::call_test {

using namespace std::chrono_literals;

inline const auto caller = caller_id{uuid{1, 1}};
inline const auto calls_start = time_point{} + 1h;

/// Providers and their loads, which stay the same in all tables.
struct cast {
  explicit cast(std::size_t count) {
    for (auto i = std::size_t{0}; i < count; ++i)
      loads.push_back(std::make_shared<target_load>(group, ramp{}));
  }

  [[nodiscard]] route_provider provider(std::size_t i, std::uint32_t weight = 100) const {
    return {
      .name = "n" + std::to_string(i + 1), .who = {}, .weight = weight, .load = loads[i]};
  }

  [[nodiscard]] choice_table_ptr table(std::vector<route_provider> providers) const {
    return std::make_shared<const choice_table>(route_info{
      .service = "demo",
      .providers = std::move(providers),
      .settings = {settings, {}},
      .retries = std::make_shared<retry_budget>(retry_budget_config{.per_second = 100})});
  }

  [[nodiscard]] choice_table_ptr all() const {
    auto providers = std::vector<route_provider>{};
    for (auto i = std::size_t{0}; i < loads.size(); ++i)
      providers.push_back(provider(i));
    return table(std::move(providers));
  }

  call_settings settings{};
  std::shared_ptr<target_group> group
    = std::make_shared<target_group>(balance_config{}, health_config{});
  std::vector<std::shared_ptr<target_load>> loads;
};

/// One caller, whose events return their output.
class subject {
public:
  explicit subject(call_config config)
      : table_{std::move(config), caller, "demo", {}, random_source{7}} {}
  subject(call_config config, choice_table_ptr routes) : subject{std::move(config)} {
    CHECK(routes_are(std::move(routes)).sends.empty());
  }

  call_table::output routes_are(choice_table_ptr x, time_point now = calls_start) {
    return after([&](auto& out) { table_.routes_are(std::move(x), now, out); });
  }
  call_table::output call(call_request x, time_point now = calls_start) {
    return after([&](auto& out) { last = table_.call(std::move(x), {}, now, out); });
  }
  call_table::output cancel(std::uint64_t number) {
    return after([&](auto& out) { table_.cancel(number, calls_start, out); });
  }
  call_table::output answered(invocation_result x, time_point now = calls_start) {
    return after([&](auto& out) { table_.answered(std::move(x), now, out); });
  }
  call_table::output
  lost(const target_load& x, const error& why, time_point now = calls_start) {
    return after([&](auto& out) { table_.lost(x, why, now, out); });
  }
  call_table::output tick(time_point now) {
    return after([&](auto& out) { table_.tick(now, out); });
  }
  void find_entities_with(entity_finder x) { table_.find_entities_with(std::move(x)); }
  [[nodiscard]] const call_table& table() const { return table_; }

  std::uint64_t last = 0; ///< Number of the last call.

private:
  template <class Event>
  static call_table::output after(const Event& event) {
    auto out = call_table::output{};
    event(out);
    return out;
  }

  call_table table_;
};

inline call_request request_of(bool idempotent) {
  return {.method = "M", .content = "body", .idempotent = idempotent};
}

inline invocation_result
result_for(const call_table::send& x, outcome what, ec code = ec::internal) {
  return {x.what.id, x.what.attempt, what, "answer", code, "why"};
}

inline const auto link_cut = fail(ec::link_lost, "cut");

} // namespace troupe::router::call_test
