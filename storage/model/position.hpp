/// The position of a record in a shard's log: its epoch and LSN, which Raft calls term and index.
#pragma once

#include "actors/base/ids.hpp"

#include <compare>
#include <ostream>
#include <string>

namespace troupe::storage {

/// Identifies one record uniquely. Positions are compared by epoch first: a log that ends in a
/// later epoch is more up to date, even if it is shorter.
struct position {
  epoch at;
  lsn seq;

  friend auto operator<=>(const position&, const position&) = default;
};

[[nodiscard]] inline std::string to_string(const position& x) {
  return to_string(x.at) + "/" + to_string(x.seq);
}

inline std::ostream& operator<<(std::ostream& out, const position& x) {
  return out << to_string(x);
}

/// Returns the LSN `distance` above `x`.
[[nodiscard]] constexpr lsn operator+(lsn x, std::uint64_t distance) {
  return lsn{x.value() + distance};
}

/// Returns the LSN below `x`.
/// @pre `x` is not 0.
[[nodiscard]] constexpr lsn before(lsn x) { return lsn{x.value() - 1}; }

} // namespace troupe::storage
