/// The part (module) of a node that causes test faults on request of the shell command `inject`.
#pragma once

#include "actors/parts/part.hpp"
#include "apps/inject/injected_clock.hpp"
#include "apps/inject/injected_disk.hpp"
#include "apps/inject/injected_transport.hpp"

#include <chrono>
#include <functional>
#include <vector>

namespace troupe::apps {

struct inject_config {
  bool allow = false; ///< Whether the node accepts injected faults.
  std::chrono::milliseconds longest{10 * 60 * 1'000}; ///< The maximum length of a fault.

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

/// The wrappers of network, disk, process and clock through which injected faults take effect.
struct fault_seams {
  injected_transport* transport = nullptr; ///< Also the node's transport.
  stall_gate* disk = nullptr;              ///< Delays or fails the node's disk writes.
  std::function<error(duration)> pause;    ///< Stops the process for so long.
  injected_clock* clock = nullptr;         ///< Also the node's clock.
};

/// Returns the module's description. The module needs `std::optional<fault_seams>` in the locator
/// (the node's shared values, keyed by type), and publishes its `injector_actor` there.
[[nodiscard]] parts::part inject_part();

/// Ends all injected faults of a node, so that they cannot delay its shutdown.
void end_faults(const parts::locator& locator);

} // namespace troupe::apps
