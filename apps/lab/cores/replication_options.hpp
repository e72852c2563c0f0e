/// The options of one run of the replication simulator, which tests one shard under faults.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/plan/simulation.hpp"
#include "storage/model/shard_config.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::lab {

struct replication_options {
  std::uint64_t seed = 0;
  std::size_t replica_count = 3;
  std::size_t client_count = 4;
  storage::shard_timing timing{};
  duration length = std::chrono::seconds{20}; ///< Of the phase with faults.

  // Clients.
  duration think_max = std::chrono::milliseconds{80}; ///< Pause between operations.
  double lease_read_ratio = 0.5; ///< The other reads use the read index.
  double weak_write_ratio = 0;   ///< Async or semi-synchronous writes, to other keys.

  std::size_t operations_at_once = 1; ///< The limit for each client.
  double session_end_ratio = 0; ///< The probability that an idle client ends its session.

  double expiring_ratio = 0; ///< The share of plain writes whose rows expire soon.

  /// The number of keys that all clients share. With few keys, uncommitted writes delay
  /// most reads. With many, clients rarely read what another one wrote.
  std::size_t key_count = 3;

  bool tiny_batches = false; ///< Small log segments, batches, send windows and memory.
  bool short_limits = false; ///< Low limits for queues, sessions and disk stalls.
  bool one_by_one = false;   ///< The master has one record in flight to each slave.
  bool updates = false;      ///< Each restart upgrades the replica to newer formats.

  lab::fault_kinds fault_kinds{}; ///< The kinds that are switched on.
  fault_plan plan{};

  [[nodiscard]] bool has_fault(fault_kind kind) const; ///< Whether `plan` has the kind.
};

/// Takes options from the request, and draws all others from its seed: a subset of the
/// faults, their plan, the sizes.
[[nodiscard]] replication_options expand(const sim_request& request);

/// Returns "name = value" for each option.
[[nodiscard]] std::vector<std::string> describe(const replication_options& x);

} // namespace troupe::lab
