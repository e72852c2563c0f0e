/// Support for Redis commands that block, such as BLPOP: timeouts, retries and wait queues.
/// The shard's master makes one attempt. If that finds nothing, the Redis port queues the client,
/// and retries in its turn. The parser of such a command sets `data_flag::blocks`, and `number` to
/// the timeout in milliseconds (0: none). Transactions and scripts drop the flag.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Reads a timeout in seconds, as BLPOP has it. Returns Redis's error, or "" if there is none.
[[nodiscard]] std::string read_block_seconds(std::string_view text, data_command& out);

/// The `parse_function` of a command whose last argument is that timeout.
inline std::string read_last_as_timeout(request_arguments request, data_command& out) {
  return read_block_seconds(request.back(), out);
}

/// Like `read_block_seconds`, for the milliseconds of XREAD.
[[nodiscard]] std::string
read_block_milliseconds(std::string_view text, data_command& out);

/// Returns the reply of an attempt that has found nothing.
/// @param again what the port repeats: `x`, or for XREAD a copy with an id in place of each `$`
/// @param at_once the reply if `again` lacks `data_flag::blocks`. A timeout gives a null array.
/// @param within_ms when the result may change without a write; 0: never
[[nodiscard]] std::string nothing_yet(
  const data_command& again, live_rows& rows, std::string at_once,
  std::uint32_t within_ms = 0);

// The rest is for the Redis port, where the client waits.

struct retry_advice {
  std::uint32_t within_ms = 0; ///< When to retry even without a write; 0: never.
  std::string_view again{};    ///< An encoded read. Empty: repeat the same command.
};

/// Decodes a reply of `nothing_yet`; none for any other reply. The result points into `reply`.
[[nodiscard]] std::optional<retry_advice> read_nothing_yet(std::string_view reply);

/// Encodes a *probe*: a dry run of a write, sent as a read so that it costs no log record. Its
/// reply is that of the write, or `probe_says_try` if the write would succeed and change something.
[[nodiscard]] storage::command encode_probe(const data_command& write);

inline constexpr auto probe_says_try = std::string_view{"\1"};

// A *line* is the queue of commands that wait for the same thing at a key. These are names of
// lines. The line of a pop is named after its command group.
inline constexpr auto line_of_readers = std::string_view{"stream"}; ///< XREAD.
inline constexpr auto line_of_group = std::string_view{"group "}; ///< + the group's name.
/// The line of GETLEASE. Each committed change of the key wakes all its commands at once.
inline constexpr auto line_without_turns = std::string_view{"*"};

/// Returns the name of the line in which `x` waits.
[[nodiscard]] std::string line_of(const data_command& x);

/// Returns the indexes of the arguments that are keys whose changes may serve the command.
[[nodiscard]] std::vector<std::size_t> awaited_places(const data_command& x);

[[nodiscard]] std::string reply_after_timeout(const data_command& x);

/// Whether a keyspace event, such as "xadd", may unblock the commands in a line.
/// @param type of the key after the evaluation, as `note_kind::ready` has it
[[nodiscard]] bool
may_serve_line(std::string_view line, const note& event, event_class type);

/// Whether the command uses a key that a blocked client may name, and for which `test` holds.
/// `test` gets none if the command may use any key.
[[nodiscard]] bool uses_awaited_key(
  const data_command& x, const awaited_keys& awaited,
  const std::function<bool(std::optional<std::string_view>)>& test);

/// Returns the consumer group that an XREADGROUP names. Defined beside that command.
[[nodiscard]] std::string_view group_of_xreadgroup(const data_command& x);

// These run on the master, for the retry of a blocked command (`data_flag::has_waited`). A retry is
// served by one of its keys, and ignores keys of other types. Its result is also reported to
// `note_reader` in *notes* (event records of an evaluation), which identify it by its `number`.

/// Returns the command as if it waited only for this key. The result points into `x`'s texts.
[[nodiscard]] data_command narrowed_to(const data_command& x, std::string_view key);

/// Retries a blocked write. Returns its reply, or that of `nothing_yet`.
[[nodiscard]] std::string
resume_write(const data_command& x, live_rows& rows, const string_evaluator_config& most);

/// Answers XREAD, or the probe of a write.
[[nodiscard]] std::string
resume_read(const data_command& x, live_rows& rows, const string_evaluator_config& most);

} // namespace troupe::router::redis
