/// Uses the marks of the product (actors/base/marks.hpp) against it. Planned faults wait for a mark,
/// and strike the node that has reached it. And for a while, some places of `buggify` take their
/// unusual path. Both prefer the areas in the run's focus.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/focus.hpp"
#include "apps/lab/plan/mark_tally.hpp"
#include "apps/lab/world/machine.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace troupe::lab {

class mark_faults final : public mark_tally {
public:
  /// Everything in it outlives this object.
  struct environment {
    virtual_engine* engine = nullptr;
    const std::vector<std::unique_ptr<machine>>* machines = nullptr;
    run_trace* trace = nullptr;
    std::function<void(const planned_fault&)> strike; ///< Is called between two steps.
  };

  mark_faults(environment in, focus areas, std::uint64_t seed);

  /// Lets `x` strike at one of the next marks. The rarer a mark has been, the likelier it is chosen.
  void await_mark(const planned_fault& x) { waiting_.push_back(x); }

  /// Switches the places of `buggify` on that this seed has chosen. `seed` draws when they act.
  void buggify_for(duration length, std::uint64_t seed);

  /// Drops the waiting faults, and lets all code take its usual paths.
  void heal();

  void reached(const mark_site& x) override;
  [[nodiscard]] double buggify(const mark_site& x) override;

private:
  [[nodiscard]] const machine* running_machine() const;
  void buggify_after_freeze();

  environment in_;
  focus areas_;
  std::uint64_t seed_;
  random_source random_;
  std::deque<planned_fault> waiting_;
  duration buggifies_until_{};
  std::map<const mark_site*, std::uint64_t> passes_; // Of the chosen places of `buggify`.
};

} // namespace troupe::lab
