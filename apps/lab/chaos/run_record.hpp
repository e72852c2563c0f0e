/// The result of the fault test `troupe chaos`, for its reports: faults, operations and violations.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/chaos/watcher.hpp"
#include "apps/lab/check/history.hpp"
#include "apps/lab/check/progress.hpp"
#include "apps/lab/check/run_checks.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/node_usage.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

/// A fault of a chaos run as it happened, for checkers and reports.
struct strike {
  planned_fault fault;
  duration begun{};                 ///< Since the run's start, as is `ended`.
  std::optional<duration> ended{};  ///< None: not yet.
  std::vector<std::string> nodes{}; ///< Its targets; none: no node was free for it.

  [[nodiscard]] bool struck() const { return !nodes.empty(); }
};

/// Whether the fault ends processes.
[[nodiscard]] bool kills(fault_kind x);

/// One line for people: "#2 at 3.001 s: kill of n2 for 1.500 s".
[[nodiscard]] std::string to_string(const strike& x);

/// Times are since the run's start.
struct run_record {
  std::string scenario;
  std::uint64_t seed = 0;
  std::string cluster; ///< For people: "3 nodes, 2 shards, 3 replicas, ack quorum".
  std::vector<std::string> nodes;
  std::map<std::uint64_t, std::vector<storage::slot_range>> slots; ///< By shard number.
  duration healed{}; ///< When all faults had ended.
  duration ended{};  ///< After the final reads.
  std::vector<strike> strikes;
  std::vector<member_sample> members;  ///< Changes in how the nodes saw each other.
  std::vector<mastership> masterships; ///< Which node led which shard, and when.
  std::vector<usage_row> usages;       ///< Descriptors and memory, ordered as `nodes`.
  history operations;
  std::optional<std::uint64_t> app_operations{}; ///< Completed by the app's test clients.
  checks_result checks;                          ///< All violations, and counts.
  std::string progress{}; ///< The figures of a lasting fault, for people. May be empty.
};

/// The shard that holds `key`; none when no shard does.
[[nodiscard]] std::optional<std::uint64_t>
shard_of(const run_record& x, const std::string& key);

/// How long a shard acknowledged no write after a fault had begun: until the first
/// acknowledgement of a write that was sent after that.
struct write_pause {
  std::size_t strike = 0; ///< An index into `run_record::strikes`.
  std::uint64_t shard = 0;
  std::optional<duration> length; ///< None: it never acknowledged one again.
  duration alarm{};               ///< Three times what an election should take.

  /// A long pause is no violation, because a busy machine can be the reason.
  [[nodiscard]] bool too_long() const { return !length || *length > alarm; }
};

/// For each fault that had a target, the pause of the shard with the longest one. Cost:
/// O(operations * strikes).
[[nodiscard]] std::vector<write_pause> write_pauses(const run_record& x);

} // namespace troupe::lab
