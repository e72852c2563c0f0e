/// The state machine of the shard in `troupe sim --cores-only`: it executes the clients' commands.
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

/// Its own write is "<key> <text>". It appends the text to the row, and replies with the
/// whole row. So the history shows a write that is executed twice. The reply is also its note.
///
/// It passes the results of `queue_command` to the evaluator of Redis.
class append_evaluator final : public storage::evaluator {
public:
  /// The read "<key>" comes here when the row has expired, and deletes it.
  [[nodiscard]] storage::evaluation evaluate(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;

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

  /// Some of the single rows expire by a command.
  [[nodiscard]] std::optional<storage::command>
  command_to_expire(slot in, std::span<const std::string_view> keys) const override;

private:
  router::redis::string_evaluator redis_;
};

/// Returns the command that a port would send. A blocking pop makes one attempt.
/// @pre `lane` is not 0.
[[nodiscard]] storage::command
queue_command(const queue_operation& x, std::uint64_t lane);

} // namespace troupe::lab
