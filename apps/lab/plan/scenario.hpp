/// A scenario describes a fault test in TOML: a cluster, its clients, the faults, and what must
/// hold. `troupe sim` (simulated nodes) and `troupe chaos` (real processes) read it alike.
///
///     [cluster]
///     nodes = 3
///     shards = 4
///     replicas = 3
///     ack = "quorum"
///
///     [clients]
///     count = 8
///     readonly = 2
///     keys = 6
///     mix = { read = 5, write = 3, swap = 1, append = 2, add = 1 }
///     timeout = "2 s"
///     pause = "20 ms"
///     value_size = "2 KiB"
///
///     [run]
///     seconds = 15
///     seed = 7
///
///     [[fault]]
///     at = "3 s"
///     kind = "kill"
///     target = "master:1"
///     for = "2 s"
///
///     [nemesis]
///     kinds = ["kill", "pause"]
///     between = ["1 s", "4 s"]
///
///     [expect]
///     properties = ["linearizable", "nothing_lost"]
///     lag = "0 ms"
///     more_descriptors = 64
///     more_memory = "256 MiB"
///     progress = { after = "15 s", slowdown = 3, alert_within = "60 s" }
///
/// Every section and key may be left out.
#pragma once

#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/node_usage.hpp"
#include "apps/lab/plan/simulation.hpp"
#include "storage/model/shard_config.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

struct scenario_cluster {
  std::uint32_t node_count = 3;
  std::uint32_t shard_count = 2;
  std::uint32_t replica_count = 3;
  storage::ack_mode ack = storage::ack_mode::quorum; ///< When a write is acknowledged.
};

/// How often clients do what, relative to each other.
struct operation_mix {
  std::uint32_t read = 5;
  std::uint32_t write = 3;
  std::uint32_t swap = 1; ///< Writes, and returns the old value.
  std::uint32_t append = 2;
  std::uint32_t add = 1; ///< Increments a counter.

  [[nodiscard]] std::uint32_t sum() const { return read + write + swap + append + add; }
  bool operator==(const operation_mix&) const = default;
};

struct scenario_clients {
  std::uint32_t count = 8;
  /// How many of the clients read from slaves, too (`READONLY`).
  std::uint32_t readonly_count = 0;
  /// Registers, lists and counters in use at a time, each. Fewer: more contention, a longer check.
  std::uint32_t key_count = 4;
  operation_mix mix;
  /// After this time without an answer, the outcome of an operation is unknown.
  duration timeout = std::chrono::seconds{2};
  duration pause{};       ///< Between two operations of a client.
  byte_size value_size{}; ///< Shorter values of registers are padded.
};

/// Random faults, drawn from the seed, with a gap of `between_min` to `between_max`.
struct scenario_nemesis {
  fault_kinds kinds;
  duration between_min = std::chrono::seconds{1};
  duration between_max = std::chrono::seconds{4};
};

struct scenario {
  std::string name; ///< The file's, without folder and extension.
  scenario_cluster cluster;
  scenario_clients clients;
  duration length = std::chrono::seconds{15}; ///< How long the phase with faults lasts.
  std::uint64_t seed = 1;
  fault_plan faults;                                 ///< The [[fault]] entries, by time.
  std::map<std::string, std::size_t> target_lines{}; ///< Each fault target's line.
  std::optional<scenario_nemesis> nemesis{};
  std::optional<std::vector<std::string>> properties{}; ///< What to check. None: all.
  growth_bounds growth; ///< How much a node's descriptors and memory may grow.
  duration lag_max{};   ///< How old a read of the readonly clients may be.
  std::optional<progress_bounds> progress{}; ///< With it, there is exactly one fault.
};

/// The faults and properties that a scenario may name. They depend on the command that runs it.
struct scenario_words {
  fault_kinds faults;
  std::vector<std::string> properties;
};

/// Reads TOML. Fails with ec::invalid_config and a message that names `path`, the line
/// and what would be correct.
[[nodiscard]] expected<scenario> parse_scenario(
  std::string_view text, const std::string& path, const scenario_words& words);

/// Reads the file `path`. Fails as above, or with ec::not_found or ec::system.
[[nodiscard]] expected<scenario>
read_scenario(const std::string& path, const scenario_words& words);

/// Whether the target of a fault, "n2" or "master:1", exists in such a cluster.
[[nodiscard]] bool is_target(const std::string& text, const scenario_cluster& cluster);

/// Converts the scenario to a request for a simulator: sizes, length and all faults.
[[nodiscard]] sim_request request_of(const scenario& x, std::uint64_t seed);

/// The kinds of faults that the scenario names: those written down, and those that its
/// nemesis may draw.
[[nodiscard]] std::set<fault_kind> switched_on(const scenario& x);

/// All faults of the scenario, by time and numbered: those written down, and those that
/// its nemesis draws from `seed`.
[[nodiscard]] fault_plan plan_of(const scenario& x, std::uint64_t seed);

} // namespace troupe::lab
