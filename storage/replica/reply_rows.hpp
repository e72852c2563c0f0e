/// Stores the replies for which the deduplication table has no room.
///
/// The reply to a pop is the only copy of its elements, so it must outlast the master. A reply
/// beyond `dedup_limits::replies` therefore becomes a row of the write's own record, and the table
/// gets a short mark. Like any row, it needs no memory, and moves with its slot. The master deletes
/// it when the client has confirmed the reply or has gone. Otherwise it expires.
///
/// This file owns `replies` of `mastership`.
#pragma once

#include "storage/model/record_view.hpp"
#include "storage/replica/state.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Masters of release 0.3 pass the mark on as the reply, so it is an error of the Redis protocol.
inline constexpr auto reply_row_mark
  = std::string_view{"-UNKNOWN the write was executed, but its reply is lost\r\n"};
static_assert(reply_row_mark.size() <= short_reply_bytes);

/// Longer than any port asks for a reply.
inline constexpr auto reply_row_lifetime
  = std::chrono::milliseconds{std::chrono::minutes{15}};

/// In `space::app`.
[[nodiscard]] std::string reply_row_key(const request_id& of);

/// Returns the limits beyond which replicas drop replies. They leave room for those that cannot
/// become rows, and for those that arrive with slots.
[[nodiscard]] reply_limits limits_for_log(const reply_limits& configured);

/// Turns the reply into a row if the table has no room for it.
/// @pre `done` becomes the next record, and its reply is not short.
void place_reply(turn& t, const write_request& request, evaluation& done);

/// Returns the reply for the client, wherever the record has it.
[[nodiscard]] std::string_view reply_in(const write_view& x);

/// Returns the records that delete rows which nobody will ask for, without request ids.
/// Cost: O(rows), once a second unless more are due than one call takes.
[[nodiscard]] std::vector<write_record> take_reply_deletions(turn& t);

} // namespace troupe::storage
