/// The workload of an app on the cluster of a chaos run, and its stage.
#pragma once

#include "apps/lab/chaos/live_stage.hpp"
#include "apps/lab/check/violation.hpp"
#include "apps/lab/plan/workload.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace troupe::lab {

/// Used by one thread. Apart from the constructor, the functions are those of `workload`.
///
/// A workload that does not return within `timeout` is blocked. It then counts as idle and
/// checked, with a violation, and its thread runs until the process ends.
class app_load {
public:
  /// @pre `make` is not empty.
  app_load(
    const workload_maker& make, const std::vector<apps::local_node>& nodes,
    random_source random, const run_clock& clock, const std::string& notes_file,
    duration timeout = std::chrono::seconds{30});
  app_load(const app_load&) = delete;
  app_load& operator=(const app_load&) = delete;
  ~app_load();

  void start();
  void stop();
  [[nodiscard]] bool idle();
  void check();
  [[nodiscard]] bool checked();
  [[nodiscard]] std::uint64_t acked_count();
  [[nodiscard]] duration extra_time();

  /// Each text of the workload begins with the name of a property and a colon.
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
