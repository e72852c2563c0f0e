/// Stores large replies to Redis writes as database rows, so that a retried write gets the same
/// reply even if the in-memory deduplication table had no room for it.
///
/// The reply to a pop is the only copy of its elements, so it must survive a failover. A reply
/// beyond `dedup_limits::replies` becomes a row in the write's own log record, and the table gets a
/// short mark. The row needs no memory, and moves with its hash slot. The master (Raft leader)
/// deletes the row when the client has confirmed the reply or has gone; otherwise the row expires.
/// A `turn` has the replica's state and one event's output. Owns `mastership::replies`.
#pragma once

#include "storage/model/record_view.hpp"
#include "storage/replica/state.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Stands in for such a reply. It is a Redis error, because release 0.3 passes it on to the client.
inline constexpr auto reply_row_mark
  = std::string_view{"-UNKNOWN the write was executed, but its reply is lost\r\n"};
static_assert(reply_row_mark.size() <= short_reply_bytes);

/// A reply row expires after this time, which is longer than any write is retried.
inline constexpr auto reply_row_lifetime
  = std::chrono::milliseconds{std::chrono::minutes{15}};

/// Returns the key of the row with the reply to `of`, in the key space `space::app`.
[[nodiscard]] std::string reply_row_key(const request_id& of);

/// Returns the limits, logged by a new master, beyond which replicas drop replies: none per client,
/// and four times the configured total. They leave room for those that cannot become rows, and for
/// those that arrive with slots.
[[nodiscard]] reply_limits limits_for_log(const reply_limits& configured);

/// Moves the reply in `done`, the result of `request`, into a row if the table has no room for it.
/// @pre `done` becomes the next record, and its reply is not short.
void place_reply(turn& t, const write_request& request, evaluation& done);

/// Returns `x.reply`, or if that is `reply_row_mark`, the reply row among the effects of `x`.
[[nodiscard]] std::string_view reply_in(const write_view& x);

/// Returns the records that delete rows which nobody will ask for, without request ids.
/// Cost: O(rows), once a second unless more are due than one call takes.
[[nodiscard]] std::vector<write_record> take_reply_deletions(turn& t);

} // namespace troupe::storage
