/// Connects the object of an app's workload with the stage that it runs on: its calls, pauses and
/// expectations. All code of the app runs in `after` or at the end of a call, and never within
/// other code of the app.
#pragma once

#include "apps/lab/plan/workload.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <troupe/workload.hpp>

namespace troupe::apps {

class workload_link final : public detail::workload_host {
public:
  struct listeners {
    std::function<void(const std::string& method, const failure* why)> call_ended;
    std::function<void(std::optional<std::string> unmet)> expected; ///< None: it holds.
    std::function<void(const std::string& what)> thrown;
  };

  workload_link(lab::stage& on, listeners tell);
  ~workload_link();

  /// Creates the object. Passes on what its constructor throws.
  void create(const detail::workload_entry& what);

  /// @pre `create` has returned.
  [[nodiscard]] workload& object() { return *object_; }

  /// Runs `what` after `delay`, unless `halt` is called or this object ends before.
  void after(duration delay, std::function<void()> what);

  /// From now on, no code of the app runs.
  void halt() { running_.reset(); }

  /// Whether no call is in progress, and none with an unknown outcome is still within its
  /// deadline.
  [[nodiscard]] bool is_quiet() const;

  [[nodiscard]] random_source& random() { return random_; }

  std::uint64_t call(detail::outgoing_call what, reply done) override;
  void cancel(std::uint64_t number) override;
  [[nodiscard]] std::chrono::system_clock::time_point wall_time() const override;
  std::uint64_t random_bits() override { return random_(); }
  void pause(
    std::chrono::milliseconds length, std::function<void(outcome<void>)> done) override;
  void expect(bool holds, const std::function<std::string()>& message) override;
  void note(const std::string& text) override;

private:
  struct open_call {
    std::string method; // With its service.
    const detail::Message* reply_type = nullptr;
    duration deadline{};
    reply done;
  };

  void end_call(std::uint64_t number, const outcome<std::string>& x);

  lab::stage& on_;
  listeners tell_;
  random_source random_;
  std::shared_ptr<char> running_ = std::make_shared<char>();
  std::uint64_t last_call_ = 0;
  std::uint64_t last_pause_ = 0;
  duration quiet_at_{};
  std::unique_ptr<workload> object_;
  // They own the coroutines that wait, which use the object. So they end before it.
  std::map<std::uint64_t, open_call> calls_;
  std::map<std::uint64_t, std::function<void(outcome<void>)>> pauses_;
};

} // namespace troupe::apps
