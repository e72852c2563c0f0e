/// The part (module) of a node that injects faults.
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
  bool allow = false;
  std::chrono::milliseconds longest{10 * 60 * 1'000};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

/// Where injected faults take effect, in a node that accepts them.
struct fault_seams {
  injected_transport* transport = nullptr; ///< Also the node's transport.
  stall_gate* disk = nullptr;              ///< Delays or fails the node's disk writes.
  std::function<error(duration)> pause;    ///< Stops the process for so long.
  injected_clock* clock = nullptr;         ///< Also the node's clock.
};

/// Needs `std::optional<fault_seams>` in the locator; publishes `injector_actor`.
[[nodiscard]] parts::part inject_part();

/// Ends all injected faults of a node, so that they cannot delay its shutdown.
void end_faults(const parts::locator& locator);

} // namespace troupe::apps
