/// The master's part of `shard lost replay`: writes the lost records of one hash slot again, all or
/// none, unless the slot has been written since.
///
/// The sender has searched the shard's log up to some record. The master searches the rest in the
/// same step in which it appends, so neither a client nor another replay can come in between.
/// The records keep the ids and replies of their requests, so a late retry is not executed again.
///
/// A replay travels as the `command` of a write. Masters of release 0.4 answer it as an unknown
/// command. docs/internals/formats/shard.md describes the bytes.
#pragma once

#include "storage/model/requests.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

namespace troupe::storage {

struct turn;

/// The limit for the lost records of one slot, and for the rows that result from them.
inline constexpr auto replay_bytes_max = std::size_t{2} << 20;

// The replies to a replay. No other reply begins with "replay ".
inline constexpr auto replay_written = std::string_view{"replay written"};
/// The sender must search more of the log.
inline constexpr auto replay_outdated = std::string_view{"replay outdated"};
inline constexpr auto replay_no_room = std::string_view{"replay without room"};
/// The records are malformed, do not fit the rows, or exceed `replay_bytes_max`.
inline constexpr auto replay_unfit = std::string_view{"replay unfit"};

/// The reply of a write that stands for a flush of all slots. The flush itself writes only to
/// those that have keys.
inline constexpr auto flush_mark = std::string_view{"flush of all slots"};

/// The zero byte keeps the command away from workers, as it does for a scan.
inline constexpr auto replay_command_prefix = std::string_view{"\0replay", 7};

/// @param searched No record between the loss and this one has disturbed the slot.
[[nodiscard]] command
replay_command(const position& searched, std::span<const record_ptr> lost);

[[nodiscard]] inline bool is_replay(const write_request& x) {
  const auto* what = std::get_if<command>(&x.what);
  return what != nullptr && what->bytes.starts_with(replay_command_prefix);
}

/// Returns the slots whose lost records must not be written behind `x`. A write without changes
/// counts, too: it may be the `DEL` of a key that only a lost record has created.
[[nodiscard]] std::optional<slot_range> slots_disturbed_by(const record& x);

/// Appends the records, unless `rows` lack something. Returns only a reply, which the caller logs.
/// @pre `is_replay(request)`, and the master may take a write to the slot.
[[nodiscard]] evaluation
replay_lost_writes(turn& t, const write_request& request, const row_view& rows);

} // namespace troupe::storage
