/// Decides whether a history of one register is linearizable.
///
/// The algorithm is Wing and Gong's search with Lowe's memoisation, as in Porcupine and
/// Knossos. The register is a string with the operations write, read, compare-and-set,
/// append and swap. Source: Wing, Gong, "Testing and verifying concurrent objects"
/// (1993); Lowe, "Testing for linearizability" (2017).
///
/// Cost: exponential in the number of overlapping operations, at worst. A key should
/// have at most 500 operations, 8 of them unknown. `steps_max` limits the search.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

enum class register_call : std::uint8_t { read, write, compare_and_set, append, swap };

/// One operation as its client saw it. An unset register is the empty string.
struct register_operation {
  register_call call{};
  std::string argument; ///< Written, swapped in or appended.
  std::string expected; ///< The old value that compare_and_set needs.
  /// The answer of a read, a swap (the old value) or an append (the new value). None: not checked.
  std::optional<std::string> read;
  bool succeeded = true;    ///< The answer of compare_and_set.
  std::int64_t invoked = 0; ///< When it was sent, in the same unit as `returned`.
  std::optional<std::int64_t> returned; ///< None: the result is unknown.
  std::size_t client = 0;               ///< For the report only.
};

enum class verdict : std::uint8_t { linearizable, violated, undecided };

struct linearizability {
  verdict what = verdict::linearizable;
  /// The longest order found, and the first operation that could not be placed.
  std::string report;
};

/// Searches for a valid order, from an unset register. Gives `undecided` after `steps_max` steps.
[[nodiscard]] linearizability check_linearizable(
  std::vector<register_operation> history, std::size_t steps_max = 2'000'000);

/// Whether the search gave up on more than one history in a hundred. That must be
/// reported, because such a run proves too little.
[[nodiscard]] constexpr bool too_many_undecided(std::size_t undecided, std::size_t all) {
  return undecided * 100 > all;
}

/// Like `check_linearizable`, but tries all orders. Only for histories with few operations.
[[nodiscard]] bool
is_linearizable_by_force(const std::vector<register_operation>& history);

[[nodiscard]] std::string describe(const register_operation& x);

} // namespace troupe::lab
