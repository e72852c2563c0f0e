/// A fault that the shell's `inject` causes in a running node: its values and their ranges.
/// A fault belongs to one node. It disturbs that node's links (connections to other nodes), its
/// disk, its clock, or the whole process. Shells and Redis clients are never cut off.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/strong.hpp"
#include "actors/base/time.hpp"
#include "apps/inject/fault_kind.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::apps {

/// The faults that can be injected, in the order of the help. Links use TCP, so:
///
/// - `reset`: each time bytes leave or arrive, the connection breaks with the given
///   probability, and data in transit is lost.
/// - `loss`: with the given probability, bytes take as long as TCP takes to repeat a lost
///   packet. All later bytes of the connection wait for them.
/// - `one_way` and `partition` are silence: connections stay open, dials hang, and data
///   that waited arrives when the fault ends.
/// - `wrong_mtu`: more than `wrong_mtu_bytes` at once wait until the fault ends, and so do
///   all later bytes in that direction of the connection.
inline constexpr auto injectable_faults
  = std::array{fault_kind::partition,  fault_kind::one_way,   fault_kind::delay,
               fault_kind::loss,       fault_kind::reset,     fault_kind::slow_disk,
               fault_kind::stall_disk, fault_kind::full_disk, fault_kind::pause,
               fault_kind::disk_fills, fault_kind::wall_jump, fault_kind::end_actor,
               fault_kind::wrong_mtu,  fault_kind::starve};

/// Identifies a fault. Unique until the node restarts.
using injection_id = strong<struct injection_id_tag, std::uint64_t>;

/// A fault with its parameters. The comments name the kinds that use each field.
struct injected_fault {
  fault_kind kind = fault_kind::partition;
  std::vector<node_name> peers; ///< Whose links it disturbs. Empty: all other nodes.
  double ratio = 0;             ///< The probability of `reset` or `loss`, in (0, 1].
  duration delay{};             ///< `delay` adds it in each direction.
  duration jitter{};            ///< `delay` adds a random time up to this.
  duration stall{};             ///< Of each sync (`slow_disk`), or period (`starve`).
  duration length{};            ///< Until it ends; 0: as long as the node allows.
  duration jump{};              ///< `wall_jump` adds it to the time of day.
  std::string actor{};          ///< `end_actor` ends the actor with this name.

  friend bool operator==(const injected_fault&, const injected_fault&) = default;
};

/// An active fault, with the time until it ends.
struct standing_fault {
  injection_id id;
  injected_fault what;
  duration remaining{};

  friend bool operator==(const standing_fault&, const standing_fault&) = default;
};

/// The longest `delay` and `stall`. For a longer delay, use a partition.
inline constexpr auto injected_delay_max = std::chrono::minutes{1};

/// The largest packet that passes a `wrong_mtu`.
inline constexpr auto wrong_mtu_bytes = std::size_t{1'400};

/// `starve` stops a process once in each period, for at most `starve_stop_max`.
inline constexpr auto starve_period = duration{std::chrono::milliseconds{100}};
inline constexpr auto starve_stop_max = duration{std::chrono::milliseconds{95}};
inline constexpr auto starve_stop_default = duration{std::chrono::milliseconds{90}};

/// The farthest `jump`, in each direction.
inline constexpr auto injected_jump_max = std::chrono::hours{365 * 24};

/// Whether the fault disturbs links, and so may have `peers`.
[[nodiscard]] bool disturbs_links(fault_kind x);

/// Validates `x`. Fails with ec::invalid_argument, naming the value and its range. `longest` bounds
/// the length. A pause must have a length.
[[nodiscard]] error check(const injected_fault& x, duration longest);

/// Formats the parameters of `x`: "50 ms, up to 10 ms more". Empty if `x` has none.
[[nodiscard]] std::string parameters_of(const injected_fault& x);

} // namespace troupe::apps
