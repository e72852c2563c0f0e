/// Fault injection: tracks the test faults that are active on a node, and computes their effect on
/// the disk, the clock and each link (the connection to another node).
/// Does no I/O. With several faults, a direction of a link is cut if any fault cuts it, and the
/// largest delay and probability apply. Every fault expires after the longest allowed length.
#pragma once

#include "actors/base/time.hpp"
#include "apps/inject/injected_fault.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace troupe::apps {

/// What disturbs the link to one peer.
struct link_conditions {
  bool cut_out = false;   ///< Sent data waits.
  bool cut_in = false;    ///< Arriving data waits.
  double reset_ratio = 0; ///< The probability that a chunk breaks the connection.
  double loss_ratio = 0;  ///< The probability that a chunk must be sent again.
  duration delay{};       ///< Added in each direction.
  duration jitter{};      ///< The maximum of a further, random delay.
  bool narrow = false;    ///< Large chunks wait.

  [[nodiscard]] bool calm() const { return *this == link_conditions{}; } ///< No fault.
  friend bool operator==(const link_conditions&, const link_conditions&) = default;
};

/// What disturbs the disk.
struct disk_conditions {
  bool stalled = false; ///< No sync returns.
  bool full = false;    ///< No write succeeds.
  duration each_sync{}; ///< Added to each sync.
  bool filled = false;  ///< Only a few megabytes seem to be free.

  friend bool operator==(const disk_conditions&, const disk_conditions&) = default;
};

class fault_table {
public:
  /// No fault lasts longer than `longest`.
  explicit fault_table(duration longest) : longest_{longest} {}

  /// Activates a fault. Fails with ec::invalid_argument for a value out of range. A pause gets an
  /// id but is not stored, because it is over when the process continues.
  [[nodiscard]] expected<injection_id> add(injected_fault x, time_point now);

  /// Ends all faults, and returns them.
  std::vector<standing_fault> heal(time_point now);

  /// Ends and returns the faults whose time is over. Call it at `next_end`, or they stay in effect.
  std::vector<standing_fault> tick(time_point now);

  /// When the next fault ends. None if no fault is active.
  [[nodiscard]] std::optional<time_point> next_end() const;

  /// Return the combined effect of the active faults on the link to `peer`, and on the disk.
  [[nodiscard]] link_conditions over(const node_name& peer) const;
  [[nodiscard]] disk_conditions disk() const;

  /// Returns the offset of the wall clock: the sum of all active `wall_jump` faults.
  [[nodiscard]] duration wall_error() const;

  /// Returns for how long the process is stopped in each `starve_period`.
  [[nodiscard]] duration starved_for() const;

  /// Returns the active faults, oldest first.
  [[nodiscard]] std::vector<standing_fault> standing(time_point now) const;

  [[nodiscard]] bool empty() const { return faults_.empty(); }

private:
  struct entry {
    injection_id id;
    injected_fault what;
    time_point end;
  };

  duration longest_;
  std::uint64_t last_id_ = 0;
  std::vector<entry> faults_;
};

} // namespace troupe::apps
