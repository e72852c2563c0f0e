/// The stage of an app's workload on a cluster of processes: real time, and calls over
/// links.
///
/// The functions of the workload run one at a time: on the thread of the stage, or on a
/// thread that holds a `turn`.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/local/layout.hpp"

#include <condition_variable>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace troupe::lab {

class live_stage final : public stage {
public:
  using turn = std::unique_lock<std::timed_mutex>;

  /// `note` writes to `notes_file`. The run continues when that fails.
  live_stage(
    const std::vector<apps::local_node>& nodes, random_source random,
    const run_clock& clock, const std::string& notes_file);
  ~live_stage() override;

  /// Returns when no function of the workload runs, and none will.
  void end();

  /// While it is held, only its holder can run functions of the workload.
  /// It is not held if a function of the workload has not returned within `timeout`.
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
  std::timed_mutex turn_; // Of the workload.
  std::mutex mutex_;      // Of `due_`.
  std::condition_variable_any changed_;
  std::multimap<duration, std::function<void()>> due_;
  std::vector<std::unique_ptr<caller>> callers_; // By node.
  std::jthread thread_;                          // Last: it uses the others.
};

} // namespace troupe::lab
