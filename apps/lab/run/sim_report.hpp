/// The text and JSON output of `troupe sim`, which runs one fault simulation for each seed.
#pragma once

#include "apps/lab/plan/sim_options.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <cstdint>
#include <iosfwd>
#include <map>
#include <string>
#include <string_view>

namespace troupe::lab {

/// The sums of many runs.
struct sim_totals {
  std::uint64_t seed_count = 0;
  std::uint64_t failed_count = 0;
  std::uint64_t event_count = 0;
  std::uint64_t acked_count = 0; ///< Acknowledged client operations.
  std::uint64_t election_count = 0;
  std::uint64_t crash_count = 0;
  fault_counts faults; ///< How often each kind struck, that is, took effect.
  std::map<std::string, std::uint64_t> counters;
  mark_counts marks;    ///< The number of runs that reached each.
  fault_counts planned; ///< The number of runs that planned the fault.
  duration simulated{}; ///< Virtual time.

  void add(const sim_result& x);
};

/// A fault that this many runs have planned must strike in one of them. A fault of a
/// scenario must strike in the first run.
inline constexpr std::uint64_t runs_for_every_fault = 20;

/// Over this many seeds, each fault that is switched on must be planned, and strike.
inline constexpr std::uint64_t seeds_for_every_fault = 200;

/// Adds a violation to a complete run that acknowledged no operation: it proves nothing.
void refuse_idle_run(const sim_request& request, sim_result& x);

/// The kinds that were planned often enough, or switched on for enough seeds, but never struck.
[[nodiscard]] fault_kinds
faults_that_never_struck(const sim_options& options, const sim_totals& totals);

/// One line: "seed 12 passed: ...".
void print_short(std::ostream& out, const sim_result& x);

/// Prints all that helps to find out why a run failed. `replay` is the command that repeats it.
void print_failure(std::ostream& out, const sim_result& x, const std::string& replay);

/// Prints the violation and `replay`, so that the end of a long output says what to do.
/// @pre `x` has a violation.
void print_first_failure(
  std::ostream& out, const sim_result& x, const std::string& replay);

/// Prints a line for each fault.
void print_plan(std::ostream& out, const fault_plan& plan);

/// Prints the sums, and the speed. `real` is the time that all runs took.
void print_totals(std::ostream& out, const sim_totals& totals, duration real);

/// Prints a line for each mark of the program: the number of seeds that reached it, and its name.
void print_marks(std::ostream& out, const sim_totals& totals);

/// The line that `--json` prints: seed, hash, events, acked, elections, crashes, faults,
/// violations, marks. Replaces bytes that are not UTF-8.
[[nodiscard]] std::string print_line(const sim_result& x);

/// Serializes the whole result as JSON, for another process of the same program.
[[nodiscard]] std::string print_result(const sim_result& x);

/// Reads what `print_result` printed. Fails with ec::malformed.
[[nodiscard]] expected<sim_result> parse_result(std::string_view text);

} // namespace troupe::lab
