/// The part of `membership` that evaluates claims from other nodes.
#include "actors/base/assert.hpp"
#include "cluster/membership/membership.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

void membership::hear(
  const node_id& from, const std::vector<member>& claims, time_point now) {
  auto corrections = std::vector<member>{};
  for (const auto& claim : claims) {
    absorb(claim, now);
    if (outdated_accusation(claim))
      corrections.push_back(*table_.find(claim.node.id));
  }
  tell_ages(corrections);
  if (!corrections.empty())
    send(from, gossip{std::move(corrections)});
}

/// Returns true if the sender of `claim` has missed a refutation. `hear` then sends it
/// the refutation immediately, because otherwise the sender may declare the member dead.
/// Measured without this rule, at 10 % message loss: one in some thousand lost
/// refutations has that effect. The same holds for a missed death, without which the sender would
/// wait for `suspicion_max`.
bool membership::outdated_accusation(const member& claim) const {
  const auto* known = table_.find(claim.node.id);
  auto accuses
    = claim.state == member_state::suspect || claim.state == member_state::dead;
  if (!accuses || known == nullptr)
    return false;
  return known->state == member_state::alive
         || (claim.state == member_state::suspect && known->state == member_state::dead);
}

void membership::absorb(const member& claim, time_point now) {
  if (claim.node.id == self_) {
    hear_about_self(claim);
    return;
  }
  if (too_old(claim))
    return;
  auto believed = moderated(claim, now);
  if (confirm(believed))
    return;
  const auto* known = table_.find(claim.node.id);
  auto was_present = known != nullptr && present(known->state);
  if (!table_.apply(believed, out_.news))
    return;
  queue_.push(believed);
  follow(believed, was_present, now);
}

/// Returns true if `claim` is about an unknown member that has been gone for so long that
/// the other nodes will soon reclaim it.
///
/// Without this rule, nodes that have reclaimed a member would learn of it again from
/// those that have not, forever. The threshold is half of `reclaim_after`, which leaves
/// enough time for differences between the nodes.
bool membership::too_old(const member& claim) const {
  auto gone = claim.state == member_state::dead || claim.state == member_state::left;
  return gone && 2 * claim.gone_for >= config_.reclaim_after
         && table_.find(claim.node.id) == nullptr;
}

/// Converts a claim that a member is dead to a suspicion, unless this node has suspected
/// that incarnation for `suspicion_min`. So the member always has that long to refute.
///
/// This does not delay the detection of real failures, because a suspicion reaches all
/// nodes in a fraction of `suspicion_min`. It prevents stale claims from taking effect:
/// after a partition each side tells the other that its members are dead. memberlist
/// applies the rule to full exchanges only.
member membership::moderated(const member& claim, time_point now) const {
  auto result = claim;
  const auto* known = table_.find(claim.node.id);
  if (claim.state != member_state::dead || known == nullptr || !present(known->state))
    return result;
  auto suspected
    = known->state == member_state::suspect && same_refutation(claim, *known);
  if (!suspected || !suspicions_.at(claim.node.id).min_elapsed(now)) {
    result.state = member_state::suspect;
    result.gone_for = {};
  }
  return result;
}

/// Handles a further suspicion of a member that is suspect already. Returns false if
/// `claim` is something else. The first K independent suspicions are passed on, which
/// shortens the time-outs of all nodes. Source: Lifeguard section IV-B.
bool membership::confirm(const member& claim) {
  const auto* known = table_.find(claim.node.id);
  if (
    known == nullptr || claim.state != member_state::suspect
    || known->state != member_state::suspect || !same_refutation(claim, *known))
    return false;
  if (suspicions_.at(claim.node.id).confirm(claim.accuser))
    queue_.push(claim);
  return true;
}

/// Updates the data that depends on a member's state after `claim` was stored.
void membership::follow(const member& claim, bool was_present, time_point now) {
  const auto& id = claim.node.id;
  if (present(claim.state))
    ring_.insert(id, random_);
  else
    ring_.erase(id);
  if (claim.state == member_state::suspect)
    begin_suspicion(claim, now);
  else
    suspicions_.erase(id);
  auto gone = claim.state == member_state::dead || claim.state == member_state::left;
  if (gone)
    gone_since_.insert_or_assign(id, now - claim.gone_for);
  else
    gone_since_.erase(id);
  if (claim.state != member_state::dead)
    recently_dead_.erase(id);
  else if (was_present)
    recently_dead_.insert_or_assign(id, now);
}

void membership::begin_suspicion(const member& claim, time_point now) {
  // The number of members that could confirm the suspicion. In small clusters memberlist
  // expects no confirmations at all, so that a single accuser of three nodes decides
  // immediately.
  auto witnesses = table_.alive_count() - (self().state == member_state::alive ? 1U : 0U);
  auto wanted = std::size_t{config_.suspicion_mult - 2};
  auto count = table_.present_count();
  auto within = suspicion::limits{
    static_cast<unsigned>(std::min(wanted, witnesses)), suspicion_min(config_, count),
    suspicion_max(config_, count)};
  suspicions_.insert_or_assign(claim.node.id, suspicion{claim.accuser, within, now});
}

void membership::expire_suspicions(time_point now) {
  auto dead = std::vector<member>{};
  for (const auto& [id, open] : suspicions_)
    if (now >= open.deadline())
      dead.push_back(*table_.find(id));
  for (auto& claim : dead) {
    claim.state = member_state::dead;
    claim.accuser = self_;
    absorb(claim, now);
  }
}

void membership::reclaim(time_point now) {
  for (auto i = gone_since_.begin(); i != gone_since_.end();) {
    const auto& [id, since] = *i;
    if (now - since < config_.reclaim_after) {
      ++i;
      continue;
    }
    table_.reclaim(id, out_.news);
    queue_.drop(id);
    recently_dead_.erase(id);
    i = gone_since_.erase(i);
  }
}

void membership::accuse(const node_id& target, time_point now) {
  auto claim = *table_.find(target);
  claim.state = member_state::suspect;
  claim.accuser = self_;
  absorb(claim, now);
}

void membership::hear_about_self(const member& claim) {
  const auto& own = self();
  if (claim.node.incarnation > own.node.incarnation) {
    outlived_by(claim);
  } else if (!supersedes(claim, own)) {
    return;
  } else if (claim.state == member_state::suspect || claim.state == member_state::dead) {
    refute(claim);
  } else if (!cloned_) {
    // The claim is newer than this node's own, and this node did not make it.
    cloned_ = true;
    out_.news.push_back({member_event::cloned, claim, {}});
  }
}

/// Source: SWIM section 4.2. According to Lifeguard section IV-A, a node that must refute
/// suspicions may be slow itself.
void membership::refute(const member& claim) {
  health_.worsen(1);
  auto next = self();
  next.refutation = claim.refutation.next();
  change_self(next);
  out_.news.push_back({member_event::accused, self(), {}});
}

void membership::change_self(const member& next) {
  auto changed = table_.apply(next, out_.news);
  TROUPE_ASSERT(changed);
  queue_.push(next);
}

void membership::outlived_by(const member& claim) {
  if (claim.node.incarnation <= outlived_by_)
    return;
  outlived_by_ = claim.node.incarnation;
  out_.news.push_back({member_event::outlived, claim, {}});
}

} // namespace troupe::cluster
