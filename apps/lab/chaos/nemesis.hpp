/// The fault scheduler (Jepsen's "nemesis") of `troupe chaos`, a test on real processes. It causes
/// the faults of a plan when they are due, and ends them. A `strike` records one such fault.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "apps/lab/chaos/chaos_world.hpp"
#include "apps/lab/chaos/fault_requests.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/chaos/run_record.hpp"
#include "apps/lab/plan/fault_plan.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

/// The faults that a nemesis can cause.
[[nodiscard]] const fault_kinds& chaos_faults();

/// Process faults and full disks are exclusive: while one lasts, no other fault can choose its
/// node. Network faults can overlap. Used by one thread.
class nemesis {
public:
  /// Gets a line for people when a fault begins or ends.
  using listener = std::function<void(const std::string&)>;

  /// `world` controls the nodes; it and `clock` must outlive this object. `plan` is sorted by time.
  nemesis(chaos_world& world, const run_clock& clock, fault_plan plan, listener tell);

  /// When to call `act` next, since the run's start; none when nothing is left.
  [[nodiscard]] std::optional<duration> next() const;

  /// Begins and ends the faults that are due. Returns the errors of `world`.
  [[nodiscard]] error act();

  /// Ends all faults, drops the rest of the plan, and starts all nodes.
  [[nodiscard]] error heal();

  /// Nodes that have ended although no fault explains it, as sentences. Each end is reported once.
  [[nodiscard]] std::vector<std::string> deaths();

  [[nodiscard]] const std::vector<strike>& strikes() const { return strikes_; }

private:
  /// A fault that has not ended.
  struct active_fault {
    std::size_t strike = 0; ///< Its place in `strikes_`.
    fault_kind kind{};
    duration end{};
    std::vector<std::size_t> taken{}; ///< Nodes that it has for itself.
    std::vector<fault_request> requests{};
  };

  [[nodiscard]] error begin(const planned_fault& fault);
  [[nodiscard]] std::vector<std::size_t>
  prepare(const planned_fault& fault, random_source& random, active_fault& held) const;
  [[nodiscard]] error end(const active_fault& held);
  [[nodiscard]] error
  take(const planned_fault& fault, std::size_t node, random_source& random);
  [[nodiscard]] error release(fault_kind kind, std::size_t node);

  bool request(const active_fault& held, const fault_request& x);
  void repeat_requests(std::size_t node);

  [[nodiscard]] bool is_taken(std::size_t node) const;
  [[nodiscard]] bool is_paused(std::size_t node) const;
  [[nodiscard]] std::vector<std::size_t> free_nodes() const;

  /// The target of the fault, or a random node; none when that node is not free.
  [[nodiscard]] std::optional<std::size_t>
  target_of(const planned_fault& fault, random_source& random) const;

  chaos_world& world_;
  const run_clock& clock_;
  fault_plan plan_; // Those before `next_fault_` are done.
  std::size_t next_fault_ = 0;
  listener tell_;
  std::vector<strike> strikes_;
  std::vector<active_fault> active_;
  std::optional<std::size_t> damaged_; // One at most: a majority must keep its disks.
};

} // namespace troupe::lab
