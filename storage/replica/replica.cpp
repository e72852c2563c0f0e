#include "storage/replica/replica.hpp"

#include "actors/base/assert.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/commit.hpp"
#include "storage/replica/election.hpp"
#include "storage/replica/format_level.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/group_commit.hpp"
#include "storage/replica/handover.hpp"
#include "storage/replica/inbox.hpp"
#include "storage/replica/membership.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/rests.hpp"
#include "storage/replica/resync.hpp"
#include "storage/replica/row_loads.hpp"
#include "storage/replica/scans.hpp"
#include "storage/replica/shipping.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/slot_moves.hpp"
#include "storage/replica/spare_slaves.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// Returns why the files cannot be those of a healthy replica; none when they can.
std::optional<std::string> damage_in(const recovered& found, const replica_state& s) {
  if (found.damage)
    return found.damage;
  if (auto why = unsupported_format(s, found.applied.config))
    return why;
  for (const auto& x : found.tail)
    if (auto why = unsupported_format(s, *x))
      return why;
  auto end = found.history.end();
  if (found.applied.at.seq > end.seq)
    return "the store has applied " + to_string(found.applied.at)
           + ", but the log ends at " + to_string(end);
  if (!found.history.has(found.applied.at))
    return "the log does not have the last applied record, "
           + to_string(found.applied.at);
  auto has_config = !found.applied.config.members.empty()
                    || std::ranges::any_of(found.tail, [](const record_ptr& x) {
                         return x->get_if<shard_config>() != nullptr;
                       });
  // A replica that joins the shard has nothing yet.
  if (!has_config && end.seq > lsn{0})
    return "neither the log nor the store has a CONFIG";
  if (end.at > found.hard.at)
    return "the log is of epoch " + to_string(end.at)
           + ", but the stored vote has the earlier epoch " + to_string(found.hard.at);
  return std::nullopt;
}

/// Whether the shard has never had a master, as far as this replica knows.
bool is_newly_made(const replica_state& s) {
  return s.at == epoch{1} && !s.voted_for && s.log.end().at == epoch{1}
         && !s.config().members.empty();
}

time_point next_wake(const turn& t) {
  if (t.s.quarantined)
    return time_point::max();
  if (t.s.master)
    return std::min(
      {next_master_tick(t), t.s.master->deadline, t.s.master->group.release_at,
       t.s.master->sparing.share_at, t.s.master->rests_until, t.s.apply_at});
  return std::min({t.s.election_at, t.s.apply_at, t.s.late.wake_at});
}

} // namespace

replica::replica(replica_config self, const row_view& stored, const evaluator* commands) {
  state_.random = random_source{self.seed};
  state_.self = std::move(self);
  state_.stored = &stored;
  state_.commands = commands;
  state_.order = dynamic_cast<const precedence*>(commands);
}

template <class Event>
replica_output replica::handle(time_point now, Event event) {
  auto result = replica_output{};
  result.cut = state_.cut;
  auto t = turn{state_, result, now};
  event(t);
  late_reads_may_go(t);
  auto locks_due = time_point::max();
  if (state_.master) {
    release_held_lanes(t);
    if (!state_.master->locks.empty())
      locks_due = advance_locks(t);
    if (!state_.master->held.empty())
      locks_due = std::min(locks_due, now + held_lanes_pause);
    release_group(t);
    spare_slaves(t);
    ship_all(t); // All records of the event go out together.
  }
  apply_more(t);
  release_more(t);
  if (state_.master)
    state_.master->rows.settle();
  result.wake_at = std::min(next_wake(t), locks_due);
  return result;
}

replica_output replica::start(recovered found, time_point now) {
  return handle(now, [&](turn& t) {
    if (auto damage = damage_in(found, t.s)) {
      quarantine(t, *damage);
      return;
    }
    auto& s = t.s;
    s.at = found.hard.at;
    s.voted_for = found.hard.voted_for;
    found.history.add_earlier(found.applied.epochs);
    s.log = log_tail{found.history, std::move(found.applied.config), found.tail};
    s.durable = found.durable;
    s.applied = s.applying = s.flushed = s.commit = found.applied.at.seq;
    s.slots = std::move(found.applied.slots);
    s.dedup = std::move(found.applied.dedup);
    // The previous incarnation may have promised something to a master.
    s.sticky_until = now + s.timing().stick();
    restart_election_timer(t);
    // The first member stands first, so that the first masters are spread as the
    // placement intends.
    if (is_newly_made(s) && s.config().members.front().replica == s.id())
      s.election_at = s.sticky_until + s.random.between(duration{0}, s.timing().beat);
    // Tells the others that messages to the previous incarnation are void.
    send_to_members(t, stale{});
  });
}

replica_output replica::received(const message& m, time_point now) {
  return handle(now, [&](turn& t) { receive(t, m); });
}

replica_output replica::tick(time_point now) {
  return handle(now, [](turn& t) {
    if (t.s.quarantined)
      return;
    if (!t.s.master) {
      if (t.now >= t.s.election_at)
        election_timeout(t);
      return;
    }
    expire_clients(t);
    delete_reply_rows(t);
    master_tick(t);
    if (t.s.master)
      end_rest(t);
  });
}

replica_output replica::master_suspected(time_point now) {
  return handle(now, [](turn& t) {
    if (!t.s.quarantined)
      on_master_suspected(t);
  });
}

replica_output replica::write(write_request request, time_point now) {
  return handle(now, [&](turn& t) { on_request(t, std::move(request)); });
}

replica_output replica::ask(std::vector<client_request> requests, time_point now) {
  return handle(now, [&](turn& t) {
    t.out.append.reserve(requests.size());
    prefetch_rows(t, requests);
    for (auto& x : requests)
      on_request(t, std::move(x));
  });
}

replica_output replica::confirm_reads(time_point now) {
  return handle(now, [](turn& t) { on_confirm_reads(t); });
}

replica_output replica::read(read_request request, time_point now) {
  return handle(now, [&](turn& t) { on_request(t, std::move(request)); });
}

replica_output replica::mark_cut(time_point now) {
  return handle(now, [](turn& t) { on_cut(t); });
}

replica_output replica::sessions_closed(dedup_trim_record closed, time_point now) {
  return handle(now, [&](turn& t) { on_sessions_closed(t, std::move(closed)); });
}

replica_output replica::move_slots(move_request request, time_point now) {
  return handle(now, [&](turn& t) { on_move_request(t, std::move(request)); });
}

replica_output replica::rows_expired(const expired_rows& found, time_point now) {
  return handle(now, [&](turn& t) { delete_expired(t, found); });
}

replica_output
replica::transfer_to(std::optional<replica_id> to, time_point now, std::string why) {
  return handle(now, [&](turn& t) {
    if (
      to && t.s.master && t.s.master->peers.contains(*to)
      && t.s.master->peers.at(*to).reluctant)
      return;
    start_transfer(t, to, why.empty() ? "a handover was requested" : std::move(why));
  });
}

replica_output replica::slaves_awaited(std::size_t count, time_point now) {
  return handle(now, [&](turn& t) {
    // The master is a part of the majority, so a commit needs one slave fewer.
    if (t.s.master && count >= t.s.config().majority())
      await_all_slaves(t);
  });
}

replica_output replica::set_reluctant(bool x, time_point now, std::string cause) {
  return handle(now, [&](turn& t) {
    t.s.reluctant = x;
    t.s.reluctance_cause = std::move(cause);
  });
}

replica_output replica::disk_is(disk_level level, time_point now) {
  return handle(now, [&](turn& t) { on_disk_level(t, level); });
}

replica_output replica::synced_to(std::uint64_t cut, lsn seq, time_point now) {
  return handle(now, [&](turn& t) { on_synced(t, cut, seq); });
}

replica_output replica::applied_to(lsn seq, time_point now) {
  return handle(now, [&](turn& t) { on_applied(t, seq); });
}

replica_output replica::flushed_to(lsn seq, time_point now) {
  return handle(now, [&](turn& t) { t.s.flushed = std::max(t.s.flushed, seq); });
}

replica_output replica::released_to(lsn base, time_point now) {
  return handle(now, [&](turn& t) { on_released(t, base); });
}

replica_output replica::hold_applying(std::optional<lsn> last, time_point now) {
  return handle(now, [&](turn& t) { t.s.apply_until = last; });
}

replica_output replica::members_wanted(const wanted_members& x, time_point now) {
  return handle(now, [&](turn& t) { on_members_wanted(t, x); });
}

replica_output replica::checkpoint_arrived(const checkpoint_offer& x, time_point now) {
  return handle(now, [&](turn& t) { on_checkpoint_arrived(t, x); });
}

replica_output replica::checkpoint_failed(time_point now) {
  return handle(now, [](turn& t) { on_checkpoint_failed(t); });
}

replica_output replica::checkpoint_installed(applied_state x, time_point now) {
  return handle(now, [&](turn& t) { on_checkpoint_installed(t, std::move(x)); });
}

replica_output replica::log_was_read(
  const log_read& asked, const std::vector<record_ptr>& records, time_point now) {
  return handle(now, [&](turn& t) { on_log_was_read(t, asked, records); });
}

replica_output
replica::rows_loaded(const std::vector<finished_load>& loads, time_point now) {
  return handle(now, [&](turn& t) {
    for (const auto& x : loads)
      on_rows_loaded(t, x);
  });
}

replica_output replica::job_ended(
  const long_job& job, std::optional<job_result> result, time_point now) {
  return handle(now, [&](turn& t) { on_job_ended(t, job, std::move(result)); });
}

replica_output replica::page_read(answer page, time_point now) {
  return handle(now, [&](turn& t) { on_page_read(t, std::move(page)); });
}

bool holds_lease(const replica& x, time_point now) {
  return x.state().master && lease_valid(x.state(), now);
}

// What must hold for one replica after every event. The numbers are those of the
// invariants in docs/internals/architecture.md. The simulation also checks them over all
// replicas.

std::optional<std::string> check_invariants(const replica_state& s) {
  auto broken = std::optional<std::string>{};
  auto must = [&](bool holds, const char* what) {
    if (!holds && !broken)
      broken = what;
  };
  if (s.quarantined) {
    must(
      s.role() == replica_role::slave,
      "I13: a quarantined replica is candidate or master");
    return broken;
  }
  auto end = s.log.end();

  must(s.durable <= end.seq, "more is durable than is in the log");
  must(s.verified <= end.seq, "more is verified than is in the log");
  must(
    s.config().format <= s.self.format_max,
    "the log has a format level that this replica does not support");
  must(end.at <= s.at, "I8: the log is of a later epoch than the replica");
  must(s.commit <= end.seq, "I3: a committed record was cut off");
  must(s.applied <= s.applying, "more is applied than was handed to the store");
  must(
    s.applying <= std::min(s.commit, s.durable),
    "I4: a record was applied that is not committed, or not durable here");
  must(s.flushed <= s.applied, "more is flushed than is applied");
  must(
    s.last_acked <= std::min(s.verified, s.durable),
    "I9: more was acknowledged than is verified and durable");
  must(s.released <= s.flushed, "the log was released before the store was flushed");
  must(s.released <= s.commit, "the log was released before its commit");

  must(!(s.candidate && s.master), "a replica is candidate and master");
  if (s.candidate || s.master)
    must(s.voted_for == s.id(), "a candidate or master has not voted for itself");
  if (!s.master)
    return broken;

  const auto& m = *s.master;
  must(
    m.start <= s.log.base().seq || s.log.epoch_at(m.start) == s.at,
    "a master's epoch lacks its first record");
  must(m.start > s.commit || m.announced, "a first commit was not announced");
  must(
    m.waiters.empty() || m.waiters.back().seq <= end.seq,
    "a client waits for a record that is not in the log");
  for (const auto& [id, p] : m.peers) {
    must(p.match <= end.seq, "a slave acknowledged more than the log has");
    must(p.acked_round <= m.round, "a slave acknowledged a round that was not sent");
  }
  return broken;
}

} // namespace troupe::storage
