#include "storage/replica/membership.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/replica/handover.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// For how many beats a learner must have been close behind before it becomes a voter.
constexpr auto close_beats_min = 3;

/// Notes for how many beats each slave has lacked at most one batch.
void watch_learners(turn& t) {
  for (auto& [id, p] : t.s.master->peers) {
    const auto next = p.match.next();
    const auto is_close
      = p.stream
        && (p.match == t.s.log.end().seq
            || (t.s.log.find(next) != nullptr
                && t.s.log.bytes_after(p.match) <= t.s.self.batch_bytes));
    p.close_beats = is_close ? p.close_beats + 1 : 0;
  }
}

bool is_wanted_voter(const wanted_members& wanted, replica_id x) {
  const auto* found = wanted.find(x);
  return found != nullptr && found->role == member_role::voter;
}

void add(shard_config& to, member x) {
  const auto where
    = std::ranges::upper_bound(to.members, x.replica, {}, &member::replica);
  to.members.insert(where, x);
}

} // namespace

std::optional<shard_config> next_config(
  const shard_config& now, const wanted_members& wanted, replica_id self,
  const std::function<bool(replica_id)>& has_caught_up) {
  auto next = now;
  for (const auto& x : wanted.members)
    if (now.find(x.replica) == nullptr) {
      add(next, {x.replica, x.node, member_role::learner});
      return next;
    }
  auto complete = true;
  for (auto& x : next.members) {
    if (x.role == member_role::voter || !is_wanted_voter(wanted, x.replica))
      continue;
    if (has_caught_up(x.replica)) {
      x.role = member_role::voter;
      return next;
    }
    complete = false;
  }
  for (auto& x : next.members) {
    const auto* found = wanted.find(x.replica);
    if (x.replica == self || (found != nullptr && found->role == x.role))
      continue;
    // Voters stay until their successors vote. Learners do not wait, because a successor on
    // the same node begins only when they are gone.
    if (!complete && (x.role == member_role::voter || found != nullptr))
      continue;
    if (found != nullptr)
      x.role = member_role::learner;
    else
      next.members.erase(std::ranges::find(next.members, x.replica, &member::replica));
    return next;
  }
  return std::nullopt;
}

void on_members_wanted(turn& t, const wanted_members& x) {
  if (!t.s.wanted || x.version > t.s.wanted->version)
    t.s.wanted = x;
}

// The 2015 correction to Ongaro's thesis: without a committed record of its own epoch, the
// majorities of two masters that both change the CONFIG may have no voter in common.
bool may_change_config(const turn& t) {
  const auto& m = *t.s.master;
  return t.s.commit >= m.start && t.s.log.config_lsn() <= t.s.commit && !m.handover;
}

void change_config(turn& t, shard_config next) {
  TROUPE_ASSERT(may_change_config(t));
  if (next.majority() != t.s.config().majority())
    mark<"moves: the voters of a shard change">();
  append_own(t, std::move(next));
  auto& peers = t.s.master->peers;
  const auto& now = t.s.config();
  std::erase_if(peers, [&](const auto& x) { return now.find(x.first) == nullptr; });
  for (const auto& x : now.members)
    if (x.replica != t.s.id())
      peers.try_emplace(x.replica);
}

void advance_members(turn& t) {
  watch_learners(t);
  auto& m = *t.s.master;
  // Without a wanted voter, the placement is damaged. Nothing must follow it.
  if (
    !t.s.wanted || !may_change_config(t)
    || !std::ranges::any_of(
      t.s.wanted->members, [](const member& x) { return x.role == member_role::voter; }))
    return;
  const auto has_caught_up = [&m](replica_id x) {
    const auto found = m.peers.find(x);
    return found != m.peers.end() && found->second.close_beats >= close_beats_min;
  };
  if (auto next = next_config(t.s.config(), *t.s.wanted, t.s.id(), has_caught_up)) {
    change_config(t, std::move(*next));
    return;
  }
  if (is_wanted_voter(*t.s.wanted, t.s.id()))
    return;
  const auto suits = [&t](replica_id x) {
    return is_wanted_voter(*t.s.wanted, x) && may_try_handover(t, x);
  };
  if (const auto to = best_slave(t, suits))
    start_transfer(t, to, "the master's replica moves to another node");
}

} // namespace troupe::storage
