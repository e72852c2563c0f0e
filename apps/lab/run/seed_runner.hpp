/// Runs the fault simulations of `troupe sim` in parallel, one process per random seed, and checks
/// that a failed seed is deterministic. A run's trace is its event log, its plan the list of
/// faults.
#pragma once

#include "apps/lab/plan/memory_file.hpp"
#include "apps/lab/plan/sim_options.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::lab {

/// One run of a simulator in its own process, so an abort fails only this seed, as a violation.
/// Start one only while this process has a single thread.
class seed_process {
public:
  /// A run that takes longer, in real time, is killed.
  static constexpr auto timeout = std::chrono::minutes{10};

  /// Starts the run. Its trace is written to `trace_file`, line by line, unless that is
  /// empty. Fails with ec::system.
  [[nodiscard]] static expected<seed_process>
  start(const simulator& what, const sim_request& request, const std::string& trace_file);

  /// A descriptor for `poll`, which becomes readable when the process has ended.
  [[nodiscard]] int descriptor() const;

  /// Whether `finish` returns at once: the process has ended, or its time is over.
  [[nodiscard]] bool ended() const;

  /// Milliseconds until the process is killed.
  [[nodiscard]] int time_left() const;

  /// Waits for the end, and returns the result of the run. When the process died or had
  /// to be killed, the result has only the seed and a violation. Call it once.
  [[nodiscard]] sim_result finish();

  /// Whether a part of the trace could not be written. Known after `finish`.
  [[nodiscard]] bool trace_lost() const { return trace_lost_; }

  /// Whether `x` is the result of a process that died.
  [[nodiscard]] static bool has_died(const sim_result& x) { return x.hash.empty(); }

private:
  struct child;
  struct killer {
    void operator()(child* x) const;
  };

  seed_process(std::unique_ptr<child, killer> what, std::uint64_t seed)
      : child_{std::move(what)}, seed_{seed} {}

  std::unique_ptr<child, killer> child_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::uint64_t seed_;
  bool trace_lost_ = false;
};

/// Runs one seed. When its process dies, runs it again to learn its trace and its plan.
/// Fails with ec::system when no process can be made.
[[nodiscard]] expected<sim_result>
run_seed(const simulator& what, const sim_request& request);

/// Runs one seed, and writes a line for each event to `trace_file`. Fails with
/// ec::invalid_argument when that cannot be written.
[[nodiscard]] expected<sim_result> run_seed(
  const simulator& what, const sim_request& request, const std::string& trace_file);

/// Runs all seeds of `options`, and calls `each` with their results in the order of the
/// seeds. Fails as `run_seed`.
[[nodiscard]] error run_seeds(
  const simulator& what, const sim_options& options,
  const std::function<void(const sim_result&)>& each);

/// The prefix of the violation text which reports that two runs of a seed differ.
inline constexpr auto determinism_prefix = std::string_view{"determinism: "};

/// Runs `request` again, and compares with its earlier result `first`. If they differ, reports the
/// first different event and the usual causes as a violation in `first`. Fails as `run_seed`.
[[nodiscard]] error
examine_determinism(const simulator& what, const sim_request& request, sim_result& first);

} // namespace troupe::lab
