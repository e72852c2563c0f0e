/// Handles client writes at a shard's master (Raft's leader), and all else that a master appends. A
/// `turn` holds the replica's state, the output and the time of one event.
/// An *epoch* is a Raft term, a *slot* a hash slot, and a `ticket` identifies a waiting client.
/// Every evaluated write is appended, even if it changes nothing, so that a retry finds its reply.
/// This file owns `rows`, `waiters`, `early` and `deadline` of `mastership`, the leader-only state.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

class rows_at_hand;
struct job_result;

/// The entry point for writes and reads. A follower refuses all but the reads that allow it.
void on_request(turn& t, client_request&& request);

/// Executes a request. Returns false, and changes nothing, if `rows` lack one that it needs.
/// @pre this replica is the master, and the first record of its epoch is applied.
[[nodiscard]] bool
attempt(turn& t, const client_request& request, const rows_at_hand& rows);

/// Returns whether it is the turn of an ordered read. Otherwise refuses it, or answers with its
/// logged reply unless `rows` lack that. @pre `read.order` is set.
[[nodiscard]] bool is_next_read(turn& t, const read_request& read, const row_view& rows);

/// Takes the reply to an ordered read into the log, and answers when it is committed. If it returns
/// false instead, the writes behind the read are refused until their node has the reply.
/// @pre `is_next_read`.
[[nodiscard]] bool log_reply(turn& t, const read_request& read, std::string& reply);

/// Appends the result of a slow command that a worker thread has run, or rejects the request and
/// returns null. The caller must add the record to the row cache.
[[nodiscard]] record_ptr
append_result(turn& t, const client_request& request, job_result&& result);

/// Handles requests that have waited, ahead of those deferred while the master yielded its thread.
void handle_older(turn& t, std::deque<client_request>& waiting);

/// Rejects a request with the status `why`, without executing it.
void refuse(turn& t, ticket to, answer_status why);

/// Logs which connections of a node are closed. Does nothing unless this replica is the master.
void on_sessions_closed(turn& t, dedup_trim_record closed);
/// Appends a no-op record as the point of a backup. Only a serving master without a handover acts.
void on_cut(turn& t);

/// Appends a record of this epoch. It is shipped at the end of the event.
/// @pre this replica is the master.
record_ptr append_own(turn& t, record_payload payload);

/// Handles the requests that have waited for the first record of the epoch or for a move of
/// their slot, if that has ended.
/// @pre this replica is the master.
void early_requests_may_go(turn& t);

/// Handles a read that has found an expired row. It is executed as a write, which deletes
/// the row and answers the client. If the row stayed, it would exist again for a master
/// whose clock is behind.
/// @pre this replica is the master, and the first record of its epoch is applied.
void delete_expired(turn& t, const read_request& read, const row_view& rows);

/// Deletes the expired rows that a search of the database has found. Only a master acts.
void delete_expired(turn& t, const expired_rows& found);

/// Deletes the large replies, stored as rows for retries, that their clients no longer need.
/// @pre this replica is the master.
void delete_reply_rows(turn& t);

/// Answers a write with the reply in its record.
/// @pre this replica is the master, and the record is in memory.
void answer_with_record(turn& t, ticket to, lsn seq);

/// Answers the requests whose deadline has passed. O(waiting requests), but only when
/// `mastership::deadline` has come.
/// @pre this replica is the master.
void expire_clients(turn& t);

/// Answers all waiting clients because the mastership ends. A write that is in the log
/// has the status `unknown`; anything else has `not_master`.
/// @pre this replica is the master.
void fail_waiting_clients(turn& t);

} // namespace troupe::storage
