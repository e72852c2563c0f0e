/// What the ledger's methods and its workload share outside of the cluster, which works because a
/// simulation is one thread. The workload thus sees work proceed without sending anything.
/// A method that has run may still be rolled back, so only the books prove an effect.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "apps/lab/plan/workload.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::ledger {

class witness {
public:
  /// Begins a run. @pre `on` outlives the nodes.
  explicit witness(lab::stage* on = nullptr);

  [[nodiscard]] duration now() const { return on_->now(); }

  /// Watches the clock of a node for as long as the result exists.
  [[nodiscard]] std::shared_ptr<const void> watch(const actors::node_clock* clock);

  /// Must be called more often than a clock can go wrong and right again.
  void read_clocks();

  /// The latest time that any node's clock has shown since the timer or job `id` was set. It must
  /// not fire if it is due later.
  [[nodiscard]] wall_point latest_time_for(std::uint64_t id) const;
  [[nodiscard]] wall_point latest_time() const; ///< The same since the run began.
  [[nodiscard]] bool is_ahead(wall_point x) const;
  [[nodiscard]] bool may_have_lost_dead_letters() const;

  /// A method sets or changes a timer or a job. Its `delay` counts as activity.
  void planned(std::uint64_t id, duration delay);

  void ran(std::uint64_t id);
  void ticked(std::uint64_t id); ///< A recurring job has run.
  [[nodiscard]] bool has_run(std::uint64_t id) const { return first_runs_.contains(id); }
  [[nodiscard]] duration first_run(std::uint64_t id) const; ///< `max` if there is none.
  [[nodiscard]] bool still_ticks(std::uint64_t id) const;
  [[nodiscard]] duration last_activity() const { return last_activity_; }

  /// Whether a clock has jumped or been wrong since the first run of `id`.
  [[nodiscard]] bool may_have_expired(std::uint64_t id) const;

  /// Whether a clock has jumped or been wrong at any time.
  [[nodiscard]] bool has_had_wrong_clock() const {
    return last_wrong_clock_ != duration::min();
  }

  bool have_faults_ended = false;
  bool has_few_calls = false; ///< The settings allow only a few calls at a time.
  std::string violation;      ///< What a method has found wrong, or empty.

private:
  lab::stage* on_;
  wall_point began_at_;
  std::vector<std::weak_ptr<const actors::node_clock* const>> clocks_;
  std::map<duration, wall_point> peaks_; // The readings that no later one has reached.
  std::map<std::uint64_t, duration> planned_at_;
  std::map<std::uint64_t, duration> last_ticks_;
  duration skipped_time_{};
  duration last_wrong_clock_ = duration::min();
  std::map<std::uint64_t, duration> first_runs_;
  std::map<std::uint64_t, int> late_tick_counts_;
  duration last_activity_{};
};

} // namespace troupe::ledger
