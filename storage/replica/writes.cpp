#include "storage/replica/writes.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/model/patch.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/commit.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/group_commit.hpp"
#include "storage/replica/lost_writes.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/reply_rows.hpp"
#include "storage/replica/rests.hpp"
#include "storage/replica/row_loads.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/slot_moves.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <span>
#include <utility>

namespace troupe::storage {

namespace {

// A request stops waiting for the store so long before its deadline. Its client then learns in time
// that it was not executed.
constexpr auto refusal_time = duration{std::chrono::milliseconds{250}};

// The writes that wait for the store may be as large as its backlog, or as this. Their senders
// repeat them each second, so the senders' own limits do not suffice.
constexpr auto paced_bytes_least = std::size_t{4} << 20;

/// Whether new writes wait until the store has applied more.
bool is_store_behind(const replica_state& s) {
  return s.log.load_after(s.applied) > s.self.unapplied_bytes_max
         && unapplied_bytes(s) > s.self.unapplied_bytes_max;
}

/// Whether the majority or the store is too far behind for the log to grow. The store's limit is a
/// quarter higher here, for writes that have had their turn, and then had to load rows.
bool is_full(const replica_state& s) {
  const auto smaller_limit
    = std::min(s.self.uncommitted_bytes_max, s.self.unapplied_bytes_max);
  if (s.master->note_bytes > s.self.uncommitted_bytes_max)
    return true;
  if (s.log.load_after(s.applied) <= smaller_limit)
    return false; // The usual case, with one look at the log.
  return s.log.load_after(s.commit) > s.self.uncommitted_bytes_max
         || unapplied_bytes(s)
              > s.self.unapplied_bytes_max + s.self.unapplied_bytes_max / 4;
}

// During a handover the log must not grow: the next master is elected only if it has all records.
bool may_append(const turn& t) {
  return t.s.master && t.s.applied >= t.s.master->start && is_fresh(t.s, t.now)
         && !t.s.master->handover;
}

/// Returns why the master cannot take a write to `in` now; `ok` when it can.
answer_status obstacle(turn& t, slot in) {
  if (!owns(t.s, in))
    return answer_status::moved;
  t.is_fresh = t.is_fresh || is_fresh(t.s, t.now);
  if (!t.is_fresh)
    return answer_status::no_quorum;
  // After Busy, each write would wait for a time of its own, instead of for the next master.
  if (t.s.master->handover) {
    mark<"storage: a write is refused in a handover">();
    return answer_status::not_master;
  }
  if (is_full(t.s) || t.s.master->rows.is_congested())
    return answer_status::busy;
  if (buggify<"storage: the log is too full for a write">())
    return answer_status::busy;
  return answer_status::ok;
}

/// Names a write that no client asked for. It belongs to a session of this node that no
/// port uses and that is never closed. Each incarnation of the node costs the shard one
/// row for it.
request_id next_own_request(replica_state& s) {
  // Each epoch has its own numbers, because this process may have had another replica of the shard.
  s.own_requests = std::max(s.own_requests, std::uint64_t{s.at.value()} << 40U);
  const auto& node = s.config().find(s.id())->node;
  return {
    {node, s.self.incarnation, std::numeric_limits<std::uint64_t>::max()},
    ++s.own_requests};
}

void wait_for(turn& t, const write_request& request, lsn seq) {
  auto mode = request.mode.value_or(t.s.timing().ack);
  auto& m = *t.s.master;
  const auto waiter = write_waiter{seq, request.from, mode, request.deadline};
  if (m.waiters.empty() || seq >= m.waiters.back().seq)
    m.waiters.push_back(waiter);
  else // The request is repeated.
    m.waiters.insert(
      std::ranges::upper_bound(m.waiters, seq, {}, &write_waiter::seq), waiter);
  if (mode != ack_mode::quorum && seq > m.group.released)
    release_soon(t);
  m.deadline = std::min(m.deadline, request.deadline);
}

evaluation
evaluate_now(const turn& t, const write_request& request, const row_view& rows) {
  if (const auto* plain = std::get_if<conditional_write>(&request.what)) {
    // While a disk is short of space, `execute` must judge whole rows.
    if (t.s.config().format < patches_format || is_any_disk_short(t))
      return evaluate(*plain, request.in, rows);
    return evaluate_to_patches(*plain, request.in, rows);
  }
  TROUPE_ASSERT(t.s.commands != nullptr);
  return t.s.commands->evaluate_at_level(
    t.s.config().format, std::get<command>(request.what), request.in, rows,
    wall_ms_at(request, t.now));
}

/// Returns the version of the rows that the next record writes.
/// @pre the shard owns the slot.
std::uint64_t next_version(const replica_state& s, slot in) {
  return s.slots.find(in)->version_base + s.log.end().seq.next().value();
}

position next_position(const replica_state& s) { return {s.at, s.log.end().seq.next()}; }

/// Leaves the row table to the caller. The result is valid until the next record is appended.
const record_ptr& append_to_log(turn& t, record_ptr made) {
  auto& m = *t.s.master;
  t.s.log.append(made);
  if (!m.unsynced_since)
    m.unsynced_since = t.now;
  return t.out.append.emplace_back(std::move(made));
}

const record_ptr& append_to_log(turn& t, const write_record& write) {
  auto& m = *t.s.master;
  const auto at = next_position(t.s);
  auto made = m.records.add(at, write);
  m.requests.add(write.request, write.in, at.seq);
  outdate_loads(t.s, write);
  return append_to_log(t, std::move(made));
}

const record_ptr& append_write(turn& t, const write_request& request, evaluation& done) {
  if (done.reply.size() > short_reply_bytes)
    place_reply(t, request, done);
  const auto version = next_version(t.s, request.in);
  for (auto& e : done.effects) {
    if (e.value)
      e.value->version = version;
    if (e.space == space::outbox)
      t.s.master->last_urgent = t.s.log.end().seq.next();
  }
  const auto write = write_record{
    request.request, request.answered_below, request.in, std::move(done.effects),
    std::move(done.reply)};
  const auto& appended = append_to_log(t, write);
  auto& m = *t.s.master;
  if (!done.notes.empty()) {
    if (t.s.order != nullptr)
      t.s.order->appended(request.in, done.notes);
    m.note_bytes += done.notes.size();
    m.notes.push_back({appended->at.seq, std::move(done.notes)});
  }
  if (request.from == no_client)
    m.last_urgent = m.search_waits_for = appended->at.seq;
  else
    wait_for(t, request, appended->at.seq);
  return appended;
}

/// To patch a row that has not changed since the last flush, each replica must read it from its
/// files. For a page of a collection, that costs more than to log all of its bytes.
void keep_flushed_pages_whole(
  const replica_state& s, evaluation& done, slot in, const row_view& rows) {
  constexpr auto page_bytes_max = std::size_t{2} << 10;
  std::erase_if(done.revised, [&](std::uint32_t index) {
    const auto& x = done.effects[index];
    if (x.space != space::fields || !x.value || x.value->bytes.size() > page_bytes_max)
      return false;
    auto copies = row_copies{};
    const auto old = rows.read({in, x.space}, x.key, copies);
    return old && old->version <= s.slots.find(in)->version_base + s.flushed.value();
  });
}

void execute(turn& t, const write_request& request, const row_view& rows) {
  auto done = is_replay(request) ? replay_lost_writes(t, request, rows)
                                 : evaluate_now(t, request, rows);
  if (rows.lacks_rows() || (request.from == no_client && done.effects.empty()))
    return;
  if (buggify<"storage: a full disk refuses a write">() && !only_deletes(done.effects))
    return refuse(t, request.from, answer_status::disk_full);
  if (is_any_disk_short(t)) {
    mark_if_removal(
      done.effects, t.s.commands, std::get_if<command>(&request.what), request.in, rows);
    const auto why = room_for(t, done.effects, adds_data(done.effects, request.in, rows));
    if (why != answer_status::ok) {
      mark<"storage: a full disk refuses a write">();
      return refuse(t, request.from, why);
    }
  } else {
    keep_flushed_pages_whole(t.s, done, request.in, rows);
  }
  if (t.s.config().format >= patches_format)
    make_patches(done, request.in, rows);
  t.s.master->rows.add(*append_write(t, request, done));
}

/// Answers the request if the master cannot take it now.
bool is_admitted(turn& t, const write_request& request) {
  const auto why = obstacle(t, request.in);
  if (why != answer_status::ok)
    refuse(t, request.from, why);
  return why == answer_status::ok;
}

/// A write of the master itself is numbered only now, because it may have waited.
void number_own(turn& t, write_request& write) {
  write.request = next_own_request(t.s);
  write.answered_below = write.request.number;
}

void execute_own(turn& t, write_request write, const row_view& rows) {
  number_own(t, write);
  if (is_admitted(t, write))
    execute(t, write, rows);
}

void answer_again(turn& t, ticket to, std::string&& reply) {
  t.out.answers.push_back(
    {to, answer_status::ok, std::move(reply), {}, {}, t.s.log.position_of(t.s.applying)});
}

void answer_from_row(turn& t, const write_request& request, const row_view& rows) {
  mark<"storage: a repeated write needs its reply row">();
  if (!owns(t.s, request.in))
    return refuse(t, request.from, answer_status::moved);
  if (auto found = rows.get({request.in, space::app}, reply_row_key(request.request)))
    answer_again(t, request.from, std::move(found->bytes));
  else if (!rows.lacks_rows())
    refuse(t, request.from, answer_status::too_large);
}

/// Refuses a request whose predecessor is not in the log. Its node sends it again behind that one.
bool has_predecessor(turn& t, ticket from, const request_id& previous) {
  const auto result = previous.number == 0 || t.s.master->requests.find(previous) > lsn{0}
                      || t.s.dedup.has_ended(previous);
  if (!result) {
    mark<"storage: a request arrives before its predecessor">();
    refuse(t, from, answer_status::busy);
  }
  return result;
}

/// Refuses a request that would break the order of its session in its slot. Every ordered request
/// passes here right before its execution, so it does not matter in which queues it has waited.
bool is_in_order(turn& t, const write_request& x, const dedup_table::answer& found) {
  if (
    t.s.master->requests.has_later(x.request, x.in)
    || (!found.is_latest && t.s.dedup.has_later(x.request, x.in))) {
    mark<"storage: a request arrives behind its successor">();
    refuse(
      t, x.from, answer_status::answered); // Its client has given it up, and gone on.
    return false;
  }
  return has_predecessor(t, x.from, {x.request.client, *x.after});
}

/// Returns whether to execute the request now, and otherwise answers it. If it was executed
/// before, it gets the first reply, unless `rows` lack that.
bool is_new_request(turn& t, const write_request& request, const row_view& rows) {
  using verdict = dedup_table::verdict;
  if (auto seq = t.s.master->requests.find(request.request); seq > lsn{0}) {
    mark<"storage: a repeated write finds its record in the log">();
    wait_for(t, request, seq);
    advance_commit(t); // The record may already be as durable as this request demands.
    return false;
  }
  auto found = t.s.dedup.look_up(request.request, t.s.self.dedup);
  switch (found.what) {
    case verdict::fresh:
      break;
    case verdict::stored:
      mark<"storage: a repeated write finds its stored reply">();
      if (found.reply == reply_row_mark)
        answer_from_row(t, request, rows);
      else
        answer_again(t, request.from, std::move(found.reply));
      return false;
    case verdict::dropped:
      refuse(t, request.from, answer_status::too_large);
      return false;
    case verdict::answered:
      mark<"storage: a write arrives after its client has gone on">();
      refuse(t, request.from, answer_status::answered);
      return false;
    case verdict::expired:
      mark<"storage: a write arrives after its session has closed">();
      refuse(t, request.from, answer_status::session_expired);
      return false;
    case verdict::full:
      refuse(t, request.from, answer_status::busy);
      return false;
  }
  return !request.after || is_in_order(t, request, found);
}

/// Returns the write without changes that keeps the reply to a numbered read.
write_request write_for(const read_request& x) {
  return {x.from,        x.order->request, x.order->answered_below, x.in,
          command{},     x.wall_ms,        ack_mode::quorum,        x.deadline,
          x.order->after};
}

void postpone(turn& t, client_request&& request) {
  auto& m = *t.s.master;
  if (t.s.applied < m.start)
    mark<"storage: a request waits for the first commit of a master">();
  else
    mark<"moves: a request waits for a frozen slot">();
  if (m.early.size() >= t.s.self.waiting_count_max) {
    refuse(t, ticket_of(request), answer_status::busy);
    return;
  }
  m.deadline = std::min(m.deadline, deadline_of(request));
  m.early.push_back(std::move(request));
}

/// A refused write would lose its turn to newer ones each time, and fail although the store makes
/// progress. A read that follows a write of its client keeps its place among the waiting writes.
bool waits_for_store(const turn& t, const client_request& request) {
  const auto& m = *t.s.master;
  if (const auto* read = std::get_if<read_request>(&request);
      read != nullptr && (m.early.empty() || !read->order || read->order->after == 0))
    return false;
  return is_store_behind(t.s) && ticket_of(request) != no_client && !m.handover
         && t.now + refusal_time < deadline_of(request);
}

/// Returns 0 for a read.
std::size_t paced_bytes_of(const client_request& request) {
  const auto* write = std::get_if<write_request>(&request);
  if (write == nullptr)
    return 0;
  if (const auto* what = std::get_if<command>(&write->what))
    return what->bytes.size();
  const auto& what = std::get<conditional_write>(write->what);
  auto result = what.reply.size() + what.refusal.size();
  for (const auto& x : what.when) {
    const auto* compared = std::get_if<has_bytes>(&x.what);
    result += x.key.size() + (compared != nullptr ? compared->bytes.size() : 0);
  }
  for (const auto& x : what.effects)
    result += x.key.size() + (x.value ? x.value->bytes.size() : 0);
  return result;
}

void wait_for_store(turn& t, client_request&& request) {
  auto& m = *t.s.master;
  if (
    m.early.size() >= t.s.self.waiting_count_max
    || m.paced_bytes >= std::max(t.s.self.unapplied_bytes_max, paced_bytes_least))
    return refuse(t, ticket_of(request), answer_status::busy);
  m.paced_bytes += paced_bytes_of(request);
  m.deadline = std::min(m.deadline, deadline_of(request) - refusal_time);
  m.early.push_back(std::move(request));
}

bool counts_as_long(replica_state& s, const client_request& request) {
  if (buggify<"storage: a command runs on a slow worker">())
    return suits_worker(request) && owns(s, slot_of(request));
  return s.self.long_ratio > 0 && suits_worker(request) && owns(s, slot_of(request))
         && s.random.chance(s.self.long_ratio);
}

/// Visits the queues of the requests that have not been evaluated.
template <class Visit>
void for_each_queue(mastership& m, const Visit& visit) {
  visit(m.early);
  visit(m.deferred);
  for (auto& [lane, x] : m.loads)
    visit(x.requests);
  for (auto& [in, x] : m.locks)
    visit(x.waiting);
}

void handle(turn& t, client_request&& request) {
  if (is_moving(t.s, slot_of(request)))
    postpone(t, std::move(request));
  else if (is_loading(t.s, request))
    wait_for_load(t, std::move(request));
  else if (is_locked(*t.s.master, slot_of(request)))
    wait_for_lock(t, std::move(request));
  else if (must_hold(t, request))
    hold_lane(t, std::move(request));
  else if (waits_for_store(t, request))
    wait_for_store(t, std::move(request));
  else if (counts_as_long(t.s, request))
    lock_slot(t, std::move(request));
  else if (auto rows = rows_at_hand{t.s}; !attempt(t, request, rows))
    load_rows_for(t, std::move(request), rows);
}

/// Deletes expired rows of one slot. Those that it leaves are found again.
void delete_in_slot(
  turn& t, slot in, std::span<const row_place* const> rows, const expired_rows& found) {
  auto keys = std::vector<std::string_view>{};
  for (const auto* x : rows)
    if (x->in.space == space::keys)
      keys.emplace_back(x->key);
  auto by_command = keys.empty() || t.s.commands == nullptr
                      ? std::nullopt
                      : t.s.commands->command_to_expire(in, keys);
  auto deletes = std::vector<effect>{};
  for (const auto* x : rows) {
    if (by_command && x->in.space == space::keys)
      continue;
    const auto kept = found.receipts.find(*x);
    if (
      kept != found.receipts.end()
      && std::max(t.s.disk, level_of_majority(t)) == disk_level::exhausted)
      continue; // Later deletes would wait behind its record.
    deletes.push_back({x->key, std::nullopt, x->in.space});
    if (kept != found.receipts.end()) {
      const auto version = next_version(t.s, in);
      deletes.back().value = row{0, version, 0, kept->second};
      deletes.push_back(
        {receipt_list_key(found.wall_ms, x->key), row{0, version, 0, {}}, space::app});
    }
    const auto own = found.families.find(*x);
    // In other spaces, services define the types of rows.
    if (x->in.space == space::keys && own != found.families.end())
      deletes.push_back(end_of_family(own->second));
  }
  if (!deletes.empty()) {
    auto request = next_own_request(t.s);
    append_own(t, write_record{request, request.number, in, std::move(deletes), {}});
    t.s.master->last_urgent = t.s.log.end().seq;
    if (found.has_more)
      t.s.master->search_waits_for = t.s.log.end().seq;
  }
  if (!by_command)
    return;
  auto write = client_request{write_request{
    no_client, {}, 0, in, *std::move(by_command), found.wall_ms, std::nullopt}};
  if (!is_moving(t.s, in) && !is_loading(t.s, write))
    handle(t, std::move(write));
}

void expire(turn& t, std::deque<client_request>& waiting, duration sooner = {}) {
  std::erase_if(waiting, [&](const client_request& x) {
    if (t.now + sooner < deadline_of(x))
      return false;
    mark<"storage: a request expires in a queue">();
    refuse(t, ticket_of(x), answer_status::busy);
    return true;
  });
}

void expire_writes(turn& t) {
  auto& m = *t.s.master;
  std::erase_if(m.waiters, [&](const write_waiter& x) {
    if (t.now < x.deadline)
      return false;
    mark<"storage: a write expires before its commit">();
    t.out.answers.push_back(
      {x.from, answer_status::unknown, {}, t.s.log.position_of(x.seq), t.s.known_master});
    return true;
  });
  for_each_queue(m, [&t](auto& waiting) { expire(t, waiting); });
}

time_point earliest_deadline(mastership& m) {
  auto result = time_point::max();
  for (const auto& x : m.waiters)
    result = std::min(result, x.deadline);
  for_each_queue(m, [&result](const auto& waiting) {
    for (const auto& x : waiting)
      result = std::min(result, deadline_of(x));
  });
  for (const auto& x : m.reads)
    result = std::min(result, x.deadline);
  return result;
}

} // namespace

void refuse(turn& t, ticket to, answer_status why) {
  if (to != no_client)
    t.out.answers.push_back({to, why, {}, {}, t.s.known_master});
}

bool attempt(turn& t, const client_request& request, const rows_at_hand& rows) {
  const auto* write = std::get_if<write_request>(&request);
  if (write == nullptr)
    take_read(t, std::get<read_request>(request), rows);
  else if (write->from == no_client)
    execute_own(t, *write, rows);
  else if (is_new_request(t, *write, rows) && is_admitted(t, *write))
    execute(t, *write, rows);
  rest_if_late(t);
  return !rows.lacks_rows();
}

bool is_next_read(turn& t, const read_request& read, const row_view& rows) {
  const auto& order = *read.order;
  return order.request.number == 0
           ? has_predecessor(t, read.from, {order.request.client, order.after})
           : is_new_request(t, write_for(read), rows);
}

bool log_reply(turn& t, const read_request& read, std::string& reply) {
  if (
    read.order->request.number == 0 || reply.size() > read.order->logged_bytes_max
    || (is_any_disk_short(t) && reply.size() > short_reply_bytes)
    || obstacle(t, read.in) != answer_status::ok)
    return false;
  auto done = evaluation{{}, std::move(reply)};
  t.s.master->rows.add(*append_write(t, write_for(read), done));
  return true;
}

record_ptr append_result(turn& t, const client_request& request, job_result&& result) {
  auto write = write_request{};
  write.from = ticket_of(request);
  write.in = slot_of(request);
  write.what = command{};
  write.wall_ms = std::visit([](const auto& x) { return x.wall_ms; }, request);
  write.mode
    = ack_mode::quorum; // Until the commit, direct reads may find the former rows.
  write.deadline = deadline_of(request);
  const auto* asked = std::get_if<write_request>(&request);
  if (asked != nullptr && write.from != no_client) {
    write.request = asked->request;
    write.answered_below = asked->answered_below;
    write.after = asked->after;
    if (const auto rows = rows_at_hand{t.s}; !is_new_request(t, write, rows)) {
      mark<"storage: the result of a worker is not new">();
      if (rows.lacks_rows())
        refuse(t, write.from, answer_status::unknown);
      return nullptr;
    }
  } else {
    if (asked == nullptr && !is_still_next(t, std::get<read_request>(request)))
      return nullptr;
    number_own(t, write);
  }
  auto& done = result.done;
  if (write.from == no_client && done.effects.empty())
    return nullptr;
  auto why = obstacle(t, write.in);
  // A full log does not count: the result has its memory already, and would be overtaken.
  if (why == answer_status::ok || why == answer_status::busy)
    why = room_for(t, done.effects, result.adds_data);
  if (why == answer_status::ok)
    return append_write(t, write, done);
  refuse(t, write.from, why);
  return nullptr;
}

void on_request(turn& t, client_request&& request) {
  if (!t.s.master) {
    auto* read = std::get_if<read_request>(&request);
    if (read != nullptr && is_for_slaves(read->level))
      take_slave_read(t, std::move(*read));
    else
      refuse(t, ticket_of(request), answer_status::not_master);
    return;
  }
  // Until then the store lacks committed records and the replies of the previous master.
  if (t.s.applied < t.s.master->start)
    postpone(t, std::move(request));
  else if (is_resting(*t.s.master))
    defer(*t.s.master, std::move(request));
  else
    handle(t, std::move(request));
}

void delete_expired(turn& t, const read_request& read, const row_view& rows) {
  auto write = write_request{};
  write.from = read.from;
  write.in = read.in;
  write.what = std::get<command>(read.what); // Others do not look at the time.
  write.wall_ms = wall_ms_at(read, t.now);
  write.mode = ack_mode::quorum;
  write.deadline = read.deadline;
  execute_own(t, std::move(write), rows);
}

void delete_expired(turn& t, const expired_rows& found) {
  // If the store has applied more since, a row may have a new value that is no longer
  // pending. Rows that have expired are found again.
  if (!t.s.master || t.s.applied < t.s.master->start || t.s.applied > found.as_of)
    return;
  auto by_slot = std::map<slot, std::vector<const row_place*>>{};
  for (const auto& x : found.rows) {
    if (t.s.master->rows.pending(x.in, x.key) > lsn{0})
      continue;
    by_slot[x.in.slot].push_back(&x);
  }
  for (const auto& [in, rows] : by_slot)
    if (obstacle(t, in) == answer_status::ok && !is_locked(*t.s.master, in))
      delete_in_slot(t, in, rows, found);
}

void delete_reply_rows(turn& t) {
  if (t.s.master->replies.rows.empty() || !may_append(t) || is_full(t.s))
    return;
  for (auto& x : take_reply_deletions(t)) {
    x.request = next_own_request(t.s);
    x.answered_below = x.request.number;
    append_own(t, std::move(x));
  }
}

void on_sessions_closed(turn& t, dedup_trim_record closed) {
  if (may_append(t) && !is_full(t.s))
    append_own(t, std::move(closed));
}

void on_cut(turn& t) {
  if (may_append(t))
    append_own(
      t,
      dedup_trim_record{t.s.config().find(t.s.id())->node, t.s.self.incarnation, 0, {}});
}

record_ptr append_own(turn& t, record_payload payload) {
  if (const auto* write = std::get_if<write_record>(&payload)) {
    const auto& made = append_to_log(t, *write);
    t.s.master->rows.add(*made);
    return made;
  }
  release_soon(t);
  return append_to_log(
    t, std::make_shared<const record>(next_position(t.s), std::move(payload)));
}

void early_requests_may_go(turn& t) {
  auto& m = *t.s.master;
  if (t.s.applied < m.start)
    return;
  auto waiting = std::exchange(m.early, {});
  m.paced_bytes = 0;
  handle_older(t, waiting);
}

void handle_older(turn& t, std::deque<client_request>& waiting) {
  auto& m = *t.s.master;
  for (; !waiting.empty() && may_take_older(t); waiting.pop_front())
    handle(t, std::move(waiting.front()));
  put_in_front(m.deferred, waiting);
}

void answer_with_record(turn& t, ticket to, lsn seq) {
  const auto& x = **t.s.log.find(seq);
  const auto write = write_in(x).value();
  // Slots are dropped only after all writes to them are applied, and so answered.
  const auto version_base = t.s.slots.find(write.in)->version_base;
  t.out.answers.push_back(
    {to, answer_status::ok, std::string{reply_in(write)}, x.at, {}, {}, version_base});
}

void expire_clients(turn& t) {
  auto& m = *t.s.master;
  if (t.now < m.deadline)
    return;
  expire_writes(t);
  expire_reads(t);
  m.deadline = earliest_deadline(m);
  if (!is_store_behind(t.s))
    return;
  expire(t, m.early, refusal_time);
  m.paced_bytes = 0;
  for (const auto& x : m.early) {
    m.deadline = std::min(m.deadline, deadline_of(x) - refusal_time);
    m.paced_bytes += paced_bytes_of(x);
  }
}

void fail_waiting_clients(turn& t) {
  auto& m = *t.s.master;
  if (!m.waiters.empty())
    mark<"storage: a master steps down with writes in doubt">();
  auto hint = t.s.known_master == t.s.id() ? std::nullopt : t.s.known_master;
  for (const auto& x : m.waiters)
    t.out.answers.push_back(
      {x.from, answer_status::unknown, {}, t.s.log.position_of(x.seq), hint});
  if (!m.loads.empty() || !m.locks.empty() || !m.deferred.empty())
    mark<"storage: a master steps down with queued requests">();
  const auto turn_away = [&](const client_request& x) {
    if (ticket_of(x) != no_client)
      t.out.answers.push_back({ticket_of(x), answer_status::not_master, {}, {}, hint});
  };
  for (const auto& [in, lock] : m.locks)
    if (lock.job)
      turn_away(lock.job->what);
  for_each_queue(
    m, [&](const auto& waiting) { std::ranges::for_each(waiting, turn_away); });
  for (const auto& x : m.reads)
    t.out.answers.push_back({x.from, answer_status::not_master, {}, {}, hint});
  if (m.moving) {
    mark<"moves: a master steps down during a step">();
    t.out.answers.push_back({m.moving->from, answer_status::not_master, {}, {}, hint});
  }
  for (const auto& x : m.later_pages)
    t.out.answers.push_back({x.from, answer_status::not_master, {}, {}, hint});
}

} // namespace troupe::storage
