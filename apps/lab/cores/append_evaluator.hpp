/// The state machine of the replication simulator (`troupe sim --cores-only`): executes commands.
#pragma once

#include "apps/lab/check/queues.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "storage/model/requests.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::lab {

/// The write command "<key> <text>" appends the text to the row, and replies with the whole row,
/// which reveals a write that is executed twice. The reply is also the write's note (data for the
/// commit callback). `in` is the key's hash slot.
class append_evaluator final : public storage::evaluator {
public:
  /// Computes a write's changes and reply. For the read "<key>", deletes the row if it has expired.
  [[nodiscard]] storage::evaluation evaluate(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;

  /// Like `evaluate`, but runs a `queue_command` as Redis does, with the data format `format`.
  [[nodiscard]] storage::evaluation evaluate_at_level(
    std::uint32_t format, const storage::command& what, slot in,
    const storage::row_view& rows, std::uint64_t wall_ms) const override;

  /// The read "<key>" replies with the text of the row, or "" when there is none. It
  /// returns none when the row has expired.
  [[nodiscard]] std::optional<std::string> query(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;

  /// Returns the command's lane, within which commands keep their order: one per writing client.
  [[nodiscard]] std::uint64_t lane_of(const storage::command& what) const override;

  /// Returns a command that deletes an expired row, for some keys. None: the master deletes it.
  [[nodiscard]] std::optional<storage::command>
  command_to_expire(slot in, std::span<const std::string_view> keys) const override;

private:
  router::redis::string_evaluator redis_;
};

/// Encodes the list operation `x` as the Redis server would. A blocking pop makes one attempt.
/// @pre `lane` is not 0.
[[nodiscard]] storage::command
queue_command(const queue_operation& x, std::uint64_t lane);

} // namespace troupe::lab
