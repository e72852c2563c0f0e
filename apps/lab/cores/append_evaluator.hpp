/// The commands of the simulated shard.
#pragma once

#include "storage/model/requests.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::lab {

/// The only write is "<key> <text>". It appends the text to the row, and replies with the
/// whole row. So the history shows a write that is executed twice.
class append_evaluator final : public storage::evaluator {
public:
  /// The read "<key>" comes here when the row has expired, and deletes it.
  [[nodiscard]] storage::evaluation evaluate(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;

  /// The read "<key>" replies with the text of the row, or "" when there is none. It
  /// returns none when the row has expired.
  [[nodiscard]] std::optional<std::string> query(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;
};

} // namespace troupe::lab
