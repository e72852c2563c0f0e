/// Implements `stage` for `troupe sim`: the interface through which an app's test workload gets
/// time and random numbers, and calls services (here through a random simulated node).
#pragma once

#include "actors/base/containers.hpp"
#include "apps/lab/plan/focus.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/lab/world/machine.hpp"

#include <deque>
#include <memory>
#include <string>
#include <vector>

namespace troupe::lab {

class world_stage final : public stage {
public:
  /// Everything in it outlives the stage.
  struct environment {
    virtual_engine* engine = nullptr;
    const std::vector<std::unique_ptr<machine>>* machines = nullptr;
    run_trace* trace = nullptr;
    const duration* skipped_time = nullptr; ///< Simulated outages; added to wall time.
    const lab::focus* focus = nullptr;
  };

  world_stage(environment in, random_source random) : in_{in}, random_{random} {}

  [[nodiscard]] duration now() override { return in_.engine->now(); }
  [[nodiscard]] wall_point wall_time() override;
  void after(duration delay, std::function<void()> what) override {
    in_.engine->after(delay, std::move(what));
  }
  [[nodiscard]] random_source& random() override { return random_; }
  void call(
    const std::string& service, router::call_request what,
    router::call_ended done) override;
  void administer(
    const std::string& method, const std::string& request,
    const std::function<void(const expected<std::string>&)>& done) override;
  [[nodiscard]] bool uses(std::string_view feature) const override {
    return in_.focus->empty() || has_element(*in_.focus, feature);
  }
  void note(const std::string& kind, const std::string& what) override;

  /// The newest lines that `note` has added to the run's trace, oldest first: those from before the
  /// workload's first check of its results, and those of its last check.
  [[nodiscard]] std::vector<std::string> last_notes() const;

private:
  [[nodiscard]] const machine* any_usable_node(); // Null if there is none.

  environment in_;
  random_source random_;
  std::deque<std::string> notes_;
  std::deque<std::string> check_notes_;
};

} // namespace troupe::lab
