/// Calls services on the simulated nodes. Checks that a non-idempotent call runs at most once, that
/// each provider (node with the service) runs a call with an idempotency key at most once, and that
/// each call gets the answer of one of its own executions. Without faults, the first attempt must
/// succeed, even while a node leaves.
///
/// One service runs on all nodes, so that a call can be retried elsewhere. Each pair of
/// neighbouring nodes shares a further service; a call that fails on both retries the first node.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/quiet_periods.hpp"
#include "router/calls/service.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::lab {

class call_probe {
public:
  struct environment : probe_environment {
    run_trace* trace = nullptr;
    /// Called when a handler on the machine `from` answers a call that was made through `to`.
    std::function<void(std::size_t from, std::size_t to)> replying;
    const quiet_periods* calm = nullptr; ///< Knows since when nodes are undisturbed.
    bool busy_providers = false; ///< Providers may refuse calls because they are busy.
  };

  call_probe(environment in, std::size_t caller_count, random_source random);

  /// The services that the `index`-th machine provides after its next start.
  [[nodiscard]] std::vector<router::service_definition> services_of(std::size_t index);

  void start(); ///< Starts `caller_count` callers, which make random calls until `stop`.
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const { return under_way_.empty(); }

  /// Lets each node call each service some times. The first attempt must succeed. Poll `idle`.
  /// @pre the cluster is idle, and no fault is left.
  void check();

  // Calls answered and executed, except those with an idempotency key, which may be repeated.
  [[nodiscard]] std::uint64_t answered_count() const { return answered_count_; }
  [[nodiscard]] std::uint64_t executed_count() const { return executed_count_; }

  /// Calls that reached their deadline, mostly because their work took longer.
  [[nodiscard]] std::uint64_t late_count() const { return late_count_; }

private:
  struct execution {
    std::size_t machine = 0;
    std::uint64_t life = 0;
    router::call_id call;

    auto operator<=>(const execution&) const = default;
  };

  struct call_under_way {
    std::size_t through = 0; // The machine that makes the call.
    duration begun{};
    std::function<void()> done;
    bool executed = false;
    bool keyed = false;
    std::set<std::string> answers{}; // What its executions have answered.
    std::optional<duration> answered_at{};
    bool lacked_rules = false; // The nodes that it needs had never read the catalog.
  };

  void
  execute(execution x, const router::invocation& what, const router::responder& respond);
  void answer(
    std::size_t machine, const std::string& content, const router::responder& respond);
  [[nodiscard]] duration draw_work();
  void after_work(duration length, std::function<void()> what);
  void think();
  void call_any();
  void check_from(std::size_t machine, std::size_t call_count);
  void call(
    std::size_t through, const std::string& service, bool idempotent,
    std::function<void()> done);
  void repeat(const std::string& service, const router::call_request& what);
  void ended(const std::string& content, const expected<router::call_answer>& x);
  [[nodiscard]] bool undisturbed(const call_under_way& x) const;
  [[nodiscard]] std::string
  failure_with(const call_under_way& call, const expected<router::call_answer>& x) const;

  environment in_;
  std::size_t caller_count_;
  random_source random_;
  std::map<execution, time_point> executions_;      // Calls that must not run twice.
  std::map<router::call_id, execution> only_;       // Such calls without a key.
  std::map<std::string, call_under_way> under_way_; // By content, which is unique.
  std::map<duration, std::vector<std::function<void()>>> work_ends_;
  std::uint64_t token_count_ = 0;
  std::uint64_t answer_count_ = 0; // Counts the answers of handlers.
  std::uint64_t answered_count_ = 0;
  std::uint64_t executed_count_ = 0;
  std::uint64_t late_count_ = 0;
  bool stopped_ = false;
  bool checking_ = false;
};

} // namespace troupe::lab
