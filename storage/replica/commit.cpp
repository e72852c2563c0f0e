#include "storage/replica/commit.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/following.hpp"
#include "storage/replica/format_level.hpp"
#include "storage/replica/majority.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/resync.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/slot_moves.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto apply_delay_max = duration{std::chrono::milliseconds{500}};

/// How far the promise of each acknowledgement mode is kept.
struct reached {
  lsn async;
  lsn semi;
  lsn quorum;

  [[nodiscard]] lsn by(ack_mode mode) const {
    switch (mode) {
      case ack_mode::async:
        return async;
      case ack_mode::semi:
        return semi;
      case ack_mode::quorum:
        return quorum;
    }
    return quorum;
  }
};

reached reached_now(const turn& t) {
  auto best = lsn{0};
  for (const auto& [id, p] : t.s.master->peers) {
    if (t.s.config().is_voter(id))
      best = std::max(best, p.match);
  }
  // A committed record has kept the weaker promises as well.
  return {
    std::max(t.s.durable, t.s.commit), std::max(std::min(t.s.durable, best), t.s.commit),
    t.s.commit};
}

void answer_writes(turn& t) {
  auto& waiters = t.s.master->waiters;
  auto now = reached_now(t);
  auto furthest = std::max(now.async, now.semi);
  const auto end = std::ranges::upper_bound(waiters, furthest, {}, &write_waiter::seq);
  t.out.answers.reserve(static_cast<std::size_t>(end - waiters.begin()));
  auto kept = waiters.begin();
  for (auto i = waiters.begin(); i != end; ++i) {
    if (i->seq > now.by(i->mode))
      *kept++ = *i;
    else
      answer_with_record(t, i->from, i->seq);
  }
  waiters.erase(kept, end);
}

void announce(turn& t) {
  auto& m = *t.s.master;
  if (m.announced || t.s.commit < m.start)
    return;
  m.announced = true;
  t.out.told.emplace_back(became_master{t.s.at, std::exchange(t.s.vacancy_cause, {})});
}

void pass_notes(turn& t) {
  auto& m = *t.s.master;
  for (; !m.notes.empty() && m.notes.front().seq <= t.s.commit; m.notes.pop_front()) {
    m.note_bytes -= m.notes.front().bytes.size();
    t.out.notes.push_back(std::move(m.notes.front().bytes));
  }
}

/// Returns the load of the records up to `last` that the store lacks.
std::size_t waiting_bytes(const replica_state& s, lsn last) {
  return s.log.load_after(s.applied) - s.log.load_after(last);
}

/// Whether the records up to `last` should wait for another interval.
bool batch_may_grow(const replica_state& s, lsn last) {
  return s.apply_intervals < s.self.apply_intervals_max
         && waiting_bytes(s, last) >= s.apply_intervals * s.self.apply_growth_bytes
         && (!s.master || s.master->last_urgent <= s.applied);
}

void plan_apply(turn& t, lsn last) {
  if (t.s.apply_at == time_point::max())
    t.s.apply_intervals = 0;
  else if (t.now < t.s.apply_at || !batch_may_grow(t.s, last))
    return;
  t.s.apply_at = t.now + t.s.self.apply_after;
  t.s.apply_at += buggify_delay<"storage: the store gets a batch late">(apply_delay_max);
  ++t.s.apply_intervals;
}

/// Whether the store should get the committed records up to `last` now.
bool apply_is_due(const turn& t, lsn last) {
  // A new master serves nobody before the store has the records of earlier masters.
  auto awaited = (t.s.master && (t.s.applied < t.s.master->start || t.s.master->moving))
                 || !t.s.late.waiting.empty();
  const auto deletion = t.s.master ? t.s.master->search_waits_for : lsn{0};
  awaited = awaited || (t.s.applied < deletion && deletion <= last);
  if (t.s.master)
    for (const auto& [in, lock] : t.s.master->locks)
      awaited = awaited || (t.s.applied < lock.needed && lock.needed <= last);
  return awaited || t.s.apply_until || t.now >= t.s.apply_at
         || waiting_bytes(t.s, last) >= t.s.self.apply_bytes_max;
}

} // namespace

void advance_commit(turn& t) {
  auto held = majority_value(t.s, t.s.durable, [](const peer& p) { return p.match; });
  held = std::min(held, last_whole_record(t.s));
  if (held > t.s.commit && t.s.log.epoch_at(held) == t.s.at) {
    t.s.commit = held;
    announce(t);
    pass_notes(t);
    reads_may_go(t);
  }
  answer_writes(t);
}

void learn_commit(turn& t, lsn theirs) {
  t.s.commit = std::max(t.s.commit, std::min(theirs, t.s.verified));
}

void apply_more(turn& t) {
  auto last = std::min({t.s.commit, t.s.durable, t.s.apply_until.value_or(t.s.commit)});
  const auto is_replaced = t.s.copying && t.s.copying->next;
  if (
    t.s.applying != t.s.applied || t.s.applied >= last || t.s.quarantined
    || is_replaced) {
    t.s.apply_at
      = time_point::max(); // A time that has passed would wake the replica forever.
    return;
  }
  plan_apply(t, last);
  if (!apply_is_due(t, last))
    return;
  t.s.apply_at = time_point::max();
  auto batch = apply_batch{};
  const auto load_before = t.s.log.load_after(t.s.applied);
  auto bytes = std::size_t{0};
  while (t.s.applying < last && bytes < t.s.self.apply_bytes_max) {
    const auto* next = t.s.log.find(t.s.applying.next());
    TROUPE_ASSERT(next != nullptr);
    bytes = load_before - t.s.log.load_after(t.s.applying.next());
    batch.records.push_back(*next);
    t.s.applying = t.s.applying.next();
    if (t.s.applying < last && buggify<"storage: the store gets a part of a batch">())
      break;
  }
  batch.dedup = t.s.dedup.apply(batch.records);
  t.out.apply = std::move(batch);
}

std::size_t unapplied_bytes(const replica_state& s) { return waiting_bytes(s, s.commit); }

void on_applied(turn& t, lsn seq) {
  TROUPE_ASSERT(seq == t.s.applying);
  for (auto next = t.s.applied.next(); next <= seq; next = next.next())
    if (const auto& x = **t.s.log.find(next); !x.is_write())
      t.s.slots.apply(x);
  if (t.s.master) {
    t.s.master->rows.stored(seq);
    t.s.master->requests.stored(seq);
  }
  t.s.applied = seq;
  evict_records(t);
  if (t.s.master) {
    step_may_end(t);
    raise_first_format(t);
    early_requests_may_go(t);
  } else {
    reopen_stream(t);
  }
  install_if_idle(t);
}

void on_synced(turn& t, std::uint64_t cut, lsn seq) {
  // The sync began before a truncation. Its LSN may name another record by now.
  if (cut != t.s.cut)
    return;
  if (t.s.copying && t.s.copying->installing)
    return; // The LSN may be one of the new log, which this replica does not know yet.
  t.s.durable = std::max(t.s.durable, seq);
  if (!t.s.master) {
    acknowledge(t);
    return;
  }
  t.s.master->unsynced_since.reset();
  if (t.s.durable < t.s.log.end().seq)
    t.s.master->unsynced_since = t.now;
  advance_commit(t);
}

void release_more(turn& t) {
  if (t.s.flushed > t.s.released_if_full) {
    t.s.released_if_full = t.s.flushed;
    t.out.release_if_full = t.s.flushed;
  }
  // Without slaves, `keep_from` moves only once a second, in which a small disk can fill.
  const auto keeps_nothing
    = t.s.master ? t.s.master->peers.empty() : t.s.disk == disk_level::exhausted;
  auto last = keeps_nothing ? t.s.flushed : std::min(t.s.flushed, t.s.keep_from);
  // The same seeds flush early and let copies fail, because those places have this name too.
  if (
    t.s.flushed > std::max(last, t.s.released)
    && buggify<"storage: slaves depend on unreliable copies">())
    last = t.s.flushed;
  if (last <= t.s.released)
    return;
  t.s.released = last;
  t.out.release = last;
}

} // namespace troupe::storage
