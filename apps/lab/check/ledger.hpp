/// A *ledger* is a string to which clients only append. Its last value shows each write that was
/// lost or doubled, and each refused write that was executed. In a register, the next write may
/// hide such a fault before anybody reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// What a client has been told about its write.
enum class write_fate : std::uint8_t { unknown, done, refused };

struct ledger_entry {
  std::string text; ///< Is no part of another entry, or of several together.
  write_fate fate = write_fate::unknown;
  std::size_t length = 0; ///< If `done`: of the ledger with this entry, by the reply.
};

/// Returns why `value` cannot result from these appends; none if it can.
[[nodiscard]] std::optional<std::string>
fault_in_ledger(const std::vector<ledger_entry>& entries, std::string_view value);

} // namespace troupe::lab
