/// Polls every node for its state and its view of the members, for the report of `troupe chaos`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/check/progress.hpp"
#include "apps/local/layout.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace troupe::lab {

/// From `at` on, the node `observer` reports this state of the node `subject`: alive, suspect, dead
/// or left. Of itself it reports its phase, such as "ready", or "silent" when it does not answer.
struct member_sample {
  duration at{};
  std::string observer;
  std::string subject;
  std::string state;
};

class watcher : public noncopyable {
public:
  /// Starts a thread for each of `nodes`. With `reads_alerts`, they also ask for the alerts.
  watcher(
    const std::vector<apps::local_node>& nodes, const run_clock& clock,
    bool reads_alerts);
  ~watcher();

  /// Stops polling, and returns all changes, sorted by their time since the run's start.
  [[nodiscard]] std::vector<member_sample> stop();

  /// When each node first listed each alert. @pre stopped.
  [[nodiscard]] std::vector<alert_sighting> alerts() const;

private:
  class observer;

  std::atomic<bool> stopping_ = false;
  std::vector<std::unique_ptr<observer>> observers_;
  std::vector<std::thread> threads_;
};

} // namespace troupe::lab
