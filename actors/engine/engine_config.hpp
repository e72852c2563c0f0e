/// Settings of the threads that run actors and sockets. `keys()` describes them.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::actors {

struct engine_config {
  std::uint32_t loop_count = 0;
  std::uint32_t data_loop_count = 0;
  std::chrono::milliseconds turn_max{250};
  std::chrono::milliseconds hang_max{30'000};

  /// The cores to plan with, if the process may use `usable_count` of the machine's. Such a
  /// limit does not reduce a number of data loops that was set.
  [[nodiscard]] std::size_t
  cores_for(std::size_t machine_count, std::size_t usable_count) const;

  /// The number of loops on a machine with so many cores.
  [[nodiscard]] std::size_t loops_for(std::size_t core_count) const;

  /// How many of these loops are data loops.
  [[nodiscard]] std::size_t data_loops_for(std::size_t core_count) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::actors
