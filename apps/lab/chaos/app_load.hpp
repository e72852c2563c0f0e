/// Runs an app's workload (its test clients and checks) in `troupe chaos run`, a fault test.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/check/history.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/local/layout.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace troupe::lab {

/// The `stage` (clock, timers and calls) of a workload on real processes, in real time. Workload
/// functions run one at a time: on the stage's thread, or on a thread that holds the lock `turn`.
class live_stage final : public stage {
public:
  using turn = std::unique_lock<std::timed_mutex>;

  /// `note` writes to `notes_file`. The run continues when that fails.
  live_stage(
    const std::vector<apps::local_node>& nodes, random_source random,
    const run_clock& clock, const std::string& notes_file);
  ~live_stage() override;

  /// Stops the stage. On return, no function of the workload runs, and none will.
  void end();

  /// Locks the workload for the calling thread. The returned lock is not held if a function of the
  /// workload has not returned within `timeout`.
  [[nodiscard]] turn take_turn(duration timeout) { return turn{turn_, timeout}; }

  [[nodiscard]] duration now() override { return clock_.now(); }
  [[nodiscard]] wall_point wall_time() override;
  void after(duration delay, std::function<void()> what) override;
  [[nodiscard]] random_source& random() override { return random_; }

  /// Calls through a random node, whether it runs or not, as a client would. Fails with
  /// ec::invalid_argument when the content is not Protobuf.
  void call(
    const std::string& service, router::call_request what,
    router::call_ended done) override;
  void note(const std::string& kind, const std::string& what) override;

private:
  struct item {
    std::string service;
    router::call_request what;
    router::call_ended done;
  };
  class caller;

  void run(const std::stop_token& stop);

  run_clock clock_;
  random_source random_;
  std::ofstream notes_;
  std::timed_mutex turn_; // Guards the workload.
  std::mutex mutex_;      // Guards `due_`.
  std::condition_variable_any changed_;
  std::multimap<duration, std::function<void()>> due_;
  std::vector<std::unique_ptr<caller>> callers_; // By node.
  std::jthread thread_;                          // Last: it uses the others.
};

/// Wraps a `workload` for one thread. Call `start`, `stop`, poll `idle`, `check`, poll `checked`. A
/// workload that does not return within `timeout` is blocked. It then counts as idle and checked,
/// with a violation, and its thread runs until the process ends.
class app_load : public noncopyable {
public:
  /// @pre `make` is not empty.
  app_load(
    const workload_maker& make, const std::vector<apps::local_node>& nodes,
    random_source random, const run_clock& clock, const std::string& notes_file,
    duration timeout = std::chrono::seconds{30});
  ~app_load();

  void start();
  void stop();
  [[nodiscard]] bool idle(); ///< Whether all calls have ended.
  void check();              ///< Begins to read the app's data back.
  [[nodiscard]] bool checked();
  [[nodiscard]] std::uint64_t acked_count(); ///< Operations known to be done.
  [[nodiscard]] duration extra_time(); ///< Extends the waits for `idle` and `checked`.

  /// Returns the workload's violations, whose texts begin with a property's name and a colon.
  [[nodiscard]] violations found();

private:
  /// Not held if the workload is blocked.
  [[nodiscard]] live_stage::turn take_turn();

  duration timeout_;
  bool blocked_ = false;
  std::uint64_t acked_count_ = 0; // The last that is known.
  std::unique_ptr<live_stage> on_;
  std::unique_ptr<workload> what_;
};

} // namespace troupe::lab
