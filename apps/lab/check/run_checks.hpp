/// Checks what the fault test `troupe chaos` recorded: client operations, and the terms of masters.
#pragma once

#include "actors/base/time.hpp"
#include "apps/lab/check/history.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

/// A term of a node as master, from its file (apps/node/masterships.hpp). Times are since the
/// run's start.
struct mastership {
  std::uint64_t shard = 0;
  std::uint64_t epoch = 0; ///< The election's number, like Raft's term.
  std::string node;
  duration from{};
  std::optional<duration> until{}; ///< None: it lasted, or its node was killed.
};

/// Finds `one_master`: two nodes that were master of one shard in one epoch.
[[nodiscard]] violations check_masterships(const std::vector<mastership>& all);

/// The names of all properties that `run_checks` checks, such as "linearizable".
[[nodiscard]] const std::vector<std::string>& checked_properties();

struct checks_config {
  /// Violations of other properties are ignored.
  std::vector<std::string> properties = checked_properties();

  /// The allowed age of a read by a client that may read from slaves. With zero, such
  /// reads must be linearizable, as all others.
  duration lag_max{};

  /// The limit of the linearizability search for one register. A step takes some microseconds.
  std::size_t steps_max = 2'000'000;
};

struct checks_result {
  violations found;
  std::uint64_t done_count = 0; ///< Operations, by how they ended.
  std::uint64_t refused_count = 0;
  std::uint64_t unknown_count = 0;
  std::size_t key_count = 0;
  std::size_t register_count = 0;  ///< Keys that are neither lists nor counters.
  std::size_t undecided_count = 0; ///< Registers whose search gave up.
};

/// Checks key by key. It is a violation of `linearizable`, too, when the search gives
/// up on more than one register in a hundred.
[[nodiscard]] checks_result run_checks(
  const history& all, const std::vector<mastership>& masterships,
  const checks_config& config);

} // namespace troupe::lab
