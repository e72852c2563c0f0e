#include "storage/replica/reads.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/row_loads.hpp"
#include "storage/replica/scans.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/replica/slot_moves.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Returns the newest record that the reply may show. Anything that another client was
/// told about these rows is committed, or is pending for them.
lsn index_for(const turn& t, lsn newest_read) {
  return std::clamp(newest_read, t.s.commit, t.s.log.end().seq);
}

/// Lets `read` wait for a round of Beats that begins after now. While a round for reads
/// is under way, all new reads wait for the next one.
void want_round(turn& t, pending_read& read) {
  auto& m = *t.s.master;
  read.round = m.round + 1;
  if (majority_round(t.s) < m.read_round) {
    m.round_wanted = true;
    return;
  }
  send_beats(t, true);
}

/// Returns why the master cannot answer a read now; `ok` when it can.
answer_status obstacle_to(const turn& t, const read_request& request) {
  const auto& m = *t.s.master;
  if (!owns(t.s, request.in))
    return answer_status::moved;
  if (const auto why = refusal_by_master(t.s, request.terms()); why != answer_status::ok)
    return why;
  if (!is_for_slaves(request.level) && !is_fresh(t.s, t.now))
    return answer_status::no_quorum;
  if (
    m.reads.size() >= t.s.self.waiting_count_max
    || m.read_bytes >= t.s.self.reading_bytes_max || m.rows.is_congested())
    return answer_status::busy;
  if (buggify<"storage: too many reads wait at a master">())
    return answer_status::busy;
  return answer_status::ok;
}

/// The rows of a master are as recent as the last Beat that a majority has acknowledged. If
/// that is recent enough for a read, no further proof is needed.
read_level level_at_master(const turn& t, const read_request& x) {
  const auto lag_max = t.s.timing().without_drift(x.lag_max);
  const auto is_recent = majority_heard(t.s, t.now) >= t.now - lag_max;
  return x.level == read_level::slave && is_recent ? read_level::session : x.level;
}

/// Whether the read must not show rows that a later master may have changed.
bool needs_proof(const pending_read& read) {
  return read.level != read_level::session && read.level != read_level::any;
}

bool is_ready(const turn& t, const pending_read& read) {
  return read.confirmed && !read.scanning && t.s.commit >= read.index
         && (read.round == 0 || majority_round(t.s) >= read.round);
}

pending_read&
hold_read(turn& t, const read_request& request, std::string reply, lsn newest_read) {
  auto& m = *t.s.master;
  m.read_bytes += reply.size();
  m.reads.push_back(
    {request.from, level_at_master(t, request), request.deadline, std::move(reply),
     index_for(t, newest_read)});
  m.deadline = std::min(m.deadline, request.deadline);
  t.out.reads_taken = true;
  return m.reads.back();
}

} // namespace

std::optional<std::string> read_rows(
  const replica_state& s, const read_request& request, const row_view& rows,
  time_point now) {
  if (const auto* fetch = std::get_if<row_fetch>(&request.what))
    return fetch_rows(*fetch, request.in, request.keys, rows);
  TROUPE_ASSERT(s.commands != nullptr);
  return s.commands->query(
    std::get<command>(request.what), request.in, rows, wall_ms_at(request, now));
}

void take_read(turn& t, const read_request& request, const rows_at_hand& rows) {
  if (const auto why = obstacle_to(t, request); why != answer_status::ok) {
    t.out.answers.push_back({request.from, why, {}, {}, t.s.known_master});
    return;
  }
  if (request.order && !is_next_read(t, request, rows))
    return;
  if (const auto* x = std::get_if<command>(&request.what); x != nullptr && is_scan(*x)) {
    if (const auto newest = begin_scan(t, request))
      hold_read(t, request, {}, *newest).scanning = true;
    return;
  }
  auto reply = read_rows(t.s, request, rows, t.now);
  if (rows.lacks_rows())
    return;
  if (!reply) {
    delete_expired(t, request, rows);
    return;
  }
  if (!request.order || !log_reply(t, request, *reply))
    hold_read(t, request, std::move(*reply), rows.newest());
}

bool is_still_next(turn& t, const read_request& request) {
  const auto rows = rows_at_hand{t.s};
  const auto result = !request.order || is_next_read(t, request, rows);
  if (rows.lacks_rows())
    refuse(t, request.from, answer_status::busy);
  return result;
}

void take_reply(turn& t, const read_request& request, std::string reply) {
  if (const auto why = obstacle_to(t, request); why != answer_status::ok)
    refuse(t, request.from, why);
  else if (is_still_next(t, request))
    hold_read(t, request, std::move(reply), t.s.commit);
}

void on_confirm_reads(turn& t) {
  if (!t.s.master)
    return; // The reads were answered when the mastership ended.
  auto under_lease = lease_valid(t.s, t.now);
  for (auto& read : t.s.master->reads) {
    if (read.confirmed)
      continue;
    read.confirmed = true;
    if (needs_proof(read) && (read.level == read_level::master || !under_lease))
      want_round(t, read);
  }
  reads_may_go(t);
}

void reads_may_go(turn& t) {
  std::erase_if(t.s.master->reads, [&](pending_read& read) {
    if (!is_ready(t, read))
      return false;
    t.s.master->read_bytes -= read.reply.size();
    t.out.answers.push_back(
      {read.from,
       answer_status::ok,
       std::move(read.reply),
       t.s.log.position_of(std::max(read.index, t.s.log.base().seq)),
       {}});
    return true;
  });
}

void rounds_advanced(turn& t) {
  auto& m = *t.s.master;
  if (m.round_wanted && majority_round(t.s) >= m.read_round) {
    m.round_wanted = false;
    send_beats(t, true);
  }
  reads_may_go(t);
}

void expire_reads(turn& t) {
  std::erase_if(t.s.master->reads, [&](const pending_read& x) {
    if (t.now < x.deadline)
      return false;
    mark<"storage: a read expires before its proof">();
    t.s.master->read_bytes -= x.reply.size();
    t.out.answers.push_back({x.from, answer_status::no_quorum, {}, {}, t.s.known_master});
    return true;
  });
}

} // namespace troupe::storage
