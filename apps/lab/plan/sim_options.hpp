/// The command line of `troupe sim`, which runs a deterministic fault simulation for each seed.
#pragma once

#include "apps/lab/plan/scenario.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// Seeds from `first` to `last`, both included.
struct seed_range {
  std::uint64_t first = 1;
  std::uint64_t last = 1;

  bool operator==(const seed_range&) const = default;
};

struct sim_options {
  seed_range seeds{};
  sim_request request{};       ///< For every seed; its own seed has no meaning.
  std::string faults = "all";  ///< As the user wrote it; `request` has the kinds.
  std::string scenario_file{}; ///< A TOML file with sizes and faults.
  std::optional<lab::scenario> scenario{}; ///< Read from `scenario_file`.
  std::string trace_file{};                ///< Empty: none.
  std::size_t job_count = 1;               ///< Seeds that run at the same time.
  std::vector<std::string>
    rotation{}; ///< For `focus_of_seed`. Empty: `request` has the focus.
  bool lists_marks = false;
  bool cores_only = false;       ///< Simulate one shard's replication, not whole nodes.
  bool without_workload = false; ///< Leave out the app's own test clients.
  bool json = false;
  bool twice = false;  ///< Run each seed twice, and compare the hashes.
  bool shrink = false; ///< Minimize the faults and clients of a failed run.
};

/// Returns the parameters of the run with `seed`, which also draws a scenario's random faults.
[[nodiscard]] sim_request request_of(const sim_options& options, std::uint64_t seed);

/// Reads "3..17". Fails with ec::invalid_argument, also for an empty range.
[[nodiscard]] expected<seed_range> parse_seeds(std::string_view text);

/// Reads "12.5": more than 0 seconds, and at most a day. Fails with ec::invalid_argument.
[[nodiscard]] expected<duration> parse_seconds(std::string_view text);

/// The opposite of `parse_seconds`.
[[nodiscard]] std::string print_seconds(duration x);

/// Reads "all", "none", or fault names between commas. Returns the kinds in the order of `known`.
/// Fails for other names.
[[nodiscard]] expected<fault_kinds>
parse_faults(std::string_view text, const fault_kinds& known);

/// Reads the numbers of the faults to keep: "3,7,9" or "none". Fails with ec::invalid_argument.
[[nodiscard]] expected<std::set<std::size_t>> parse_kept(std::string_view text);

/// The opposite of `parse_kept`.
[[nodiscard]] std::string print_kept(const std::set<std::size_t>& kept);

/// The command that runs `request` again with the program `name`, for a POSIX shell. It
/// writes a trace, unless the option `twice` is set.
[[nodiscard]] std::string replay_line(
  const std::string& name, const sim_options& options, const sim_request& request);

} // namespace troupe::lab
