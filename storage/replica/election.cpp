#include "storage/replica/election.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/commit.hpp"
#include "storage/replica/election_turns.hpp"
#include "storage/replica/handover.hpp"
#include "storage/replica/reply_rows.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// How often a replica asks another one to stand before it stands itself.
constexpr auto stand_please_count_max = 2;

/// Pre-votes that need no turn. A usual failover takes one or two.
constexpr auto free_asking_count = std::uint64_t{3};

/// After so many pre-votes without an answer, the peers count as gone.
constexpr auto unanswered_count_max = std::uint64_t{3};

/// The length of a turn, and the time after which a master has lasted, in `election_timeout`s.
constexpr auto settling_timeouts = 2;

constexpr auto unexplained_handover = "the master has handed over";

duration some_beats(turn& t) {
  return t.s.random.between(duration::zero(), 3 * t.s.timing().beat);
}

/// Sets the election timer after a vote. The second ballot in a row gets half as much time again,
/// and later ones twice as much. A longer wait would delay the recovery from a lost message.
void await_ballot(turn& t) {
  const auto halves = std::min<std::uint64_t>(++t.s.backoff.ballot_count + 1, 4);
  const auto shortest
    = t.s.timing().election_timeout * static_cast<duration::rep>(halves) / 2;
  t.s.election_at = t.now + t.s.random.between(shortest, 2 * shortest);
}

/// Returns false if this replica must leave the next pre-vote to other shards of its node.
bool take_turn(turn& t) {
  auto& x = t.s.backoff;
  if (x.asking_count < free_asking_count || !t.s.self.turns)
    return true;
  x.has_turn = t.s.self.turns->take(
    t.s.self.who.shard, t.now, settling_timeouts * t.s.timing().election_timeout,
    x.unanswered_count >= unanswered_count_max);
  return x.has_turn;
}

/// Explains an election for which no master has given a reason.
std::string presumed_cause(const replica_state& s) {
  if (s.running_since)
    return "the master has stopped answering";
  return s.log.end().at > epoch{1} ? "no master was heard after a start" : "";
}

void stand(turn& t, bool for_transfer);

void start_asking(turn& t) {
  restart_election_timer(t);
  t.s.candidate.reset();
  t.s.asking = campaign{t.s.at.next(), {t.s.id()}};
  send_to_voters(t, pre_vote{t.s.asking->next, t.s.log.end()});
  if (t.s.asking->in_favour.size() >= t.s.config().majority())
    stand(t, false);
}

void become_master(turn& t) {
  t.s.candidate.reset();
  t.s.known_master = t.s.id();
  if (t.s.vacancy_cause.empty())
    t.s.vacancy_cause = presumed_cause(t.s);
  t.s.running_since = t.s.running_since.value_or(t.s.at);
  auto& m = t.s.master.emplace(*t.s.stored, t.s.self.row_bytes_max, ~t.s.self.seed);
  m.since = t.now;
  m.start = t.s.log.end().seq.next();
  if (t.s.commit < t.s.log.end().seq && t.s.log.end().at > epoch{1})
    mark<"storage: a new master inherits uncommitted records">();
  for (const auto& x : t.s.config().members) {
    if (x.replica != t.s.id())
      m.peers.emplace(x.replica, peer{});
  }
  append_own(t, epoch_start_record{limits_for_log(t.s.self.dedup.replies)});
  send_beats(t, false);
}

void stand(turn& t, bool for_transfer) {
  t.s.at = t.s.at.next();
  t.s.voted_for = t.s.id();
  t.s.verified = lsn{0};
  t.s.last_acked = lsn{0};
  t.s.keep_from = lsn{0};
  t.s.known_master.reset();
  t.s.asking.reset();
  t.s.stream = {};
  t.s.stand_please_count = 0;
  t.s.candidate = candidacy{{t.s.id()}};
  await_ballot(t);
  persist(t);
  send_to_voters(t, vote{t.s.log.end(), for_transfer});
  if (t.s.candidate->votes.size() >= t.s.config().majority())
    become_master(t);
}

/// Lets a replica with a fresher log stand first, and waits one `election_timeout` for
/// it.
void ask_to_stand(turn& t, replica_id fresher) {
  if (t.s.stand_please_count >= stand_please_count_max)
    return;
  ++t.s.stand_please_count;
  send(t, fresher, stand_please{});
  t.s.asking.reset();
  t.s.election_at = t.now + t.s.timing().election_timeout;
}

} // namespace

bool sticky(const turn& t) {
  if (t.s.master)
    return t.now < majority_heard(t.s, t.now) + t.s.timing().stick();
  return t.now < t.s.sticky_until;
}

void restart_election_timer(turn& t) {
  auto shortest = t.s.timing().election_timeout;
  t.s.election_at = t.now + t.s.random.between(shortest, 2 * shortest);
}

void election_timeout(turn& t) {
  if (!t.s.may_stand()) {
    restart_election_timer(t);
    return;
  }
  if (sticky(t)) {
    t.s.election_at = t.s.sticky_until + some_beats(t);
    return;
  }
  if (t.s.reluctant && !t.s.has_yielded) {
    t.s.has_yielded = true;
    restart_election_timer(t);
    return;
  }
  if (!take_turn(t)) {
    restart_election_timer(t);
    return;
  }
  ++t.s.backoff.asking_count;
  ++t.s.backoff.unanswered_count;
  start_asking(t);
}

void master_is_known(turn& t, time_point since) {
  if (std::exchange(t.s.backoff.has_turn, false))
    t.s.self.turns->give_back(t.s.self.who.shard);
  if (t.now >= since + settling_timeouts * t.s.timing().election_timeout)
    t.s.backoff = {};
}

// Turns stay necessary: on an overloaded node, peers seem to go and return all the time. And
// turns pass on quickly once elections succeed.
void peer_is_heard(turn& t, replica_id from, bool has_restarted) {
  const auto unanswered_count = std::exchange(t.s.backoff.unanswered_count, 0);
  if (has_restarted || unanswered_count >= unanswered_count_max)
    t.s.backoff.ballot_count = 0;
  if (has_restarted && t.s.master && t.s.master->peers.contains(from))
    forget_failed_handovers(t.s.master->peers.at(from));
}

void on_master_suspected(turn& t) {
  if (t.s.master || !t.s.may_stand())
    return;
  auto soon = std::max(t.now, t.s.sticky_until) + some_beats(t);
  t.s.election_at = std::min(t.s.election_at, soon);
}

void on(turn& t, replica_id from, const pre_vote& m) {
  if (!t.s.may_vote())
    return;
  auto reply = pre_vote_reply{m.next, vote_refusal::none, {}};
  if (m.next <= t.s.at) {
    reply.why = vote_refusal::stale;
  } else if (sticky(t)) {
    reply.why = vote_refusal::sticky;
    reply.sticky_for = t.s.master ? t.s.timing().stick() : t.s.sticky_until - t.now;
  } else if (m.end < t.s.log.end()) {
    reply.why = vote_refusal::behind;
  }
  send(t, from, reply);
}

void on(turn& t, replica_id from, const pre_vote_reply& m) {
  if (!t.s.asking || t.s.asking->next != m.next || !t.s.config().is_voter(from))
    return;
  switch (m.why) {
    case vote_refusal::stale:
      return; // The message has already raised the own epoch if it was newer.
    case vote_refusal::sticky:
      t.s.election_at = std::min(t.s.election_at, t.now + m.sticky_for + some_beats(t));
      return;
    case vote_refusal::behind:
      mark<"storage: a candidate lacks records of a voter">();
      ask_to_stand(t, from);
      return;
    case vote_refusal::none:
      break;
  }
  t.s.asking->in_favour.insert(from);
  if (t.s.asking->in_favour.size() < t.s.config().majority())
    return;
  // A Beat may have arrived since. The own promise to a master binds as well.
  if (sticky(t))
    t.s.asking.reset();
  else
    stand(t, false);
}

void on(turn& t, replica_id from, const vote& m) {
  if (!t.s.may_vote())
    return;
  if (m.transfer && t.s.vacancy_cause.empty())
    t.s.vacancy_cause = unexplained_handover;
  auto granted = (!t.s.voted_for || t.s.voted_for == from) && m.end >= t.s.log.end();
  if (granted && !t.s.voted_for) {
    t.s.voted_for = from;
    await_ballot(t);
    persist(t);
  }
  if (!granted)
    mark<"storage: a vote is refused">();
  send(t, from, vote_reply{granted});
}

void on(turn& t, replica_id from, const vote_reply& m) {
  if (!t.s.candidate || !m.granted || !t.s.config().is_voter(from))
    return;
  t.s.candidate->votes.insert(from);
  if (t.s.candidate->votes.size() >= t.s.config().majority())
    become_master(t);
}

void on(turn& t, replica_id, const stand_please&) {
  if (!t.s.master && !t.s.candidate && t.s.may_stand() && !sticky(t))
    start_asking(t);
}

// Needs no pre-vote and may break the own promise, because the master has given its lease
// up. That holds for one attempt: later ones are ordinary elections.
void on(turn& t, replica_id, const transfer_now& m) {
  if (t.s.master || t.s.candidate || !t.s.may_stand())
    return;
  t.s.vacancy_cause = m.why.empty() ? unexplained_handover : m.why;
  stand(t, true);
}

void step_down(turn& t, std::string why) {
  t.s.candidate.reset();
  if (!t.s.master)
    return;
  fail_waiting_clients(t);
  t.s.dropped_notes.clear();
  for (auto& x : t.s.master->notes)
    t.s.dropped_notes.push_back(std::move(x.bytes));
  t.s.master.reset();
  t.s.known_master.reset();
  restart_election_timer(t);
  t.s.vacancy_cause = why;
  t.out.told.emplace_back(became_slave{std::move(why)});
}

} // namespace troupe::storage
