/// Settings of a node's event loops, the threads that run actors and sockets. *Data loops* run
/// shard replicas, Redis connections and the rest of troupe; *app loops* run the user's services.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::actors {

struct engine_config {
  std::uint32_t loop_count = 0;            ///< Event loops. 0: one per core.
  std::uint32_t data_loop_count = 0;       ///< Data loops among them. 0: automatic.
  std::chrono::milliseconds turn_max{250}; ///< An actor that runs for longer is logged.
  std::chrono::milliseconds hang_max{30'000}; ///< A longer hang of a data loop is fatal.

  /// Returns the `core_count` for the functions below: `usable_count` (the process's CPU limit),
  /// raised as far as `machine_count` if the configured data loops and one app loop need more.
  [[nodiscard]] std::size_t
  cores_for(std::size_t machine_count, std::size_t usable_count) const;

  /// Returns the total number of loops: `loop_count` if set, else the larger of `core_count` and 2.
  [[nodiscard]] std::size_t loops_for(std::size_t core_count) const;

  /// Returns how many loops are data loops. The default is half: at most 8, or 4 with `loop_count`.
  /// The result is at least 1, and leaves one loop for the app if there are several.
  [[nodiscard]] std::size_t data_loops_for(std::size_t core_count) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::actors
