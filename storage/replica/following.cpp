#include "storage/replica/following.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/replica/commit.hpp"
#include "storage/replica/election.hpp"
#include "storage/replica/format_level.hpp"
#include "storage/replica/full_disk.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

std::size_t rest_of(std::size_t bytes_max, std::size_t used) {
  return used < bytes_max ? bytes_max - used : 0;
}

/// Counts only records that the disk and the store can finish without the master.
/// Uncommitted records do not count: to commit them, the master may have to ship more.
std::size_t credit(const turn& t) {
  if (t.s.stream.lacks_room)
    return 0;
  return std::min(
    rest_of(t.s.self.credit_bytes, t.s.log.bytes_after(t.s.durable)),
    rest_of(t.s.self.unapplied_bytes_max, unapplied_bytes(t.s)));
}

/// Returns the credit for a message to the master, and notes whether it stops the stream.
std::size_t stated_credit(turn& t) {
  auto result = credit(t);
  t.s.stream.stopped = result == 0;
  return result;
}

void truncate_after(turn& t, lsn last) {
  TROUPE_ASSERT(!t.out.truncate_after && t.out.append.empty());
  mark<"storage: a slave cuts off records">();
  t.s.log.truncate_after(last);
  t.s.durable = std::min(t.s.durable, last);
  ++t.s.cut;
  t.out.cut = t.s.cut;
  t.out.truncate_after = last;
  t.out.told.emplace_back(lost_records{last});
}

void take_in(turn& t, const record_ptr& x) {
  auto seq = x->at.seq;
  if (t.s.log.epoch_at(seq) == x->at.at)
    return; // The record is here already, and so is everything before it.
  if (seq <= t.s.log.end().seq) {
    TROUPE_ASSERT(seq > std::max(t.s.commit, t.s.verified));
    truncate_after(t, before(seq));
  }
  t.s.log.append(x);
  t.out.append.push_back(x);
}

} // namespace

void follow(turn& t, replica_id master) {
  TROUPE_ASSERT(!t.s.master); // There would be two masters in one epoch.
  t.s.candidate.reset();
  t.s.asking.reset();
  if (std::exchange(t.s.known_master, master) != master)
    t.s.following_since = t.now;
  t.s.vacancy_cause.clear();
  master_is_known(t, t.s.following_since);
  t.s.stand_please_count = 0;
  t.s.has_yielded = false;
  t.s.sticky_until = std::max(t.s.sticky_until, t.now + t.s.timing().stick());
  restart_election_timer(t);
}

void subscribe_unless_open(turn& t) {
  auto& s = t.s.stream;
  if (t.s.copying)
    return;
  if (s.open && t.now < s.opened_at + 3 * t.s.timing().beat)
    return;
  s = {t.s.random(), true, false, false, t.now, s.lacks_room};
  send(
    t, *t.s.known_master,
    subscribe{
      s.id, t.s.log.end(), t.s.log.history().tail_from(t.s.commit), stated_credit(t),
      t.s.self.format_max, true});
}

void on(turn& t, replica_id from, const ship& m) {
  follow(t, from);
  if (t.s.copying)
    return;
  if (!t.s.log.has(m.prev)) {
    mark<"storage: shipped records do not continue the log">();
    subscribe_unless_open(t);
    return;
  }
  for (const auto& x : m.records) {
    if (auto why = unsupported_format(t.s, *x)) {
      quarantine(t, *why);
      return;
    }
  }
  if (t.s.stream.open && m.stream == t.s.stream.id) {
    t.s.stream.open = false;
    t.s.stream.established = true;
  }
  // Records behind this batch may be those of another master.
  auto last = m.prev.seq;
  for (const auto& x : m.records) {
    t.s.stream.lacks_room = !t.s.log.has(x->at) && !makes_room_for(t.s, *x, m.commit);
    if (t.s.stream.lacks_room)
      break;
    take_in(t, x);
    last = x->at.seq;
  }
  t.s.verified = std::max(t.s.verified, last);
  learn_commit(t, m.commit);
  if (t.out.append.empty())
    acknowledge(t);
}

void acknowledge(turn& t, bool asks_commit) {
  if (!t.s.known_master || t.s.quarantined || t.s.master || t.s.verified == lsn{0})
    return;
  auto acked = std::min(t.s.verified, t.s.durable);
  t.s.last_acked = std::max(t.s.last_acked, acked);
  send(t, *t.s.known_master, ship_ack{acked, t.s.applied, stated_credit(t), asks_commit});
}

void reopen_stream(turn& t) {
  if (t.s.stream.stopped && credit(t) > 0)
    acknowledge(t);
}

void on(turn& t, replica_id from, const diverged& m) {
  // A late duplicate would cut off records that were acknowledged since.
  if (
    !t.s.stream.open || m.stream != t.s.stream.id || m.common.seq < t.s.verified
    || from != t.s.known_master)
    return;
  t.s.stream.open = false;
  if (quarantine_if_diverged(t, m.common))
    return;
  if (m.common.seq < t.s.log.end().seq)
    truncate_after(t, m.common.seq);
  subscribe_unless_open(t);
}

// What a slave has acknowledged is on its disk, and is never cut off in the same epoch.
bool quarantine_if_rolled_back(turn& t, lsn acked) {
  if (acked <= t.s.log.end().seq)
    return false;
  quarantine(
    t,
    {fmt::format(
       "its log ends with record {}, but it has acknowledged record {}; the disk has lost "
       "data, or is an old copy",
       t.s.log.end().seq.value(), acked.value()),
     true, std::nullopt});
  return true;
}

bool quarantine_if_diverged(turn& t, const position& common) {
  if (common.seq >= t.s.commit)
    return false;
  quarantine(
    t, {"the master's log differs behind " + to_string(common)
          + ", but this replica has committed up to " + to_string(t.s.commit),
        false, common.seq});
  return true;
}

} // namespace troupe::storage
