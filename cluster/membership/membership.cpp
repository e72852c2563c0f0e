#include "cluster/membership/membership.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

membership::membership(
  const membership_config& config, const member& self,
  const std::vector<std::string>& seeds, std::uint64_t random_seed)
    : config_{config}, self_{self.node.id}, random_{random_seed}, table_{self},
      health_{config.health_score_max} {
  TROUPE_ASSERT(!config.validate());
  TROUPE_ASSERT(!self.node.id.value().nil());
  TROUPE_ASSERT(self.state == member_state::alive && self.meta.size() <= meta_bytes_max);
  for (const auto& seed : seeds)
    if (seed != self.endpoints.link)
      seeds_.emplace(seed, node_id{});
  // A random start, so that answers to probes of an earlier incarnation match none of
  // these.
  last_seq_ = probe_seq{random_() >> 1};
}

membership::output membership::start(time_point now) {
  TROUPE_ASSERT(phase_ == phase::fresh);
  begin(now);
  phase_ = phase::running;
  // Random delays, so that nodes which start at the same time do not stay synchronised.
  auto within
    = [&](duration period) { return now + random_.between(duration{0}, period); };
  next_probe_ = within(config_.probe_interval);
  next_push_pull_ = within(config_.push_pull_interval);
  reconnect(now);
  return finish(now);
}

membership::output membership::tick(time_point now) {
  begin(now);
  advance_probes(now);
  advance_relays(now);
  expire_suspicions(now);
  if (phase_ == phase::running) {
    if (now >= next_probe_)
      probe_next(now);
    if (now >= next_push_pull_)
      push_pull_next(now);
    if (now >= next_reconnect_) {
      reclaim(now);
      reconnect(now);
    }
  }
  gossip_round(now);
  return finish(now);
}

membership::output
membership::received(const node_id& from, const ping& message, time_point now) {
  begin(now);
  if (!listens_to(from) || message.target != self_)
    return finish(now);
  hear(from, message.gossip, now);
  send(from, ack{message.seq, claims_for(from)});
  // The sender knows this node, but not vice versa. The tables may differ in other
  // members too.
  if (phase_ == phase::running && table_.find(from) == nullptr)
    exchange_with(from);
  return finish(now);
}

membership::output
membership::received(const node_id& from, const ack& message, time_point now) {
  begin(now);
  if (listens_to(from)) {
    hear(from, message.gossip, now);
    answer_probe(from, message.seq);
  }
  return finish(now);
}

membership::output
membership::received(const node_id& from, const nack& message, time_point now) {
  begin(now);
  if (listens_to(from))
    if (auto found = probes_.find(message.seq); found != probes_.end())
      found->second.silent_helpers.erase(from);
  return finish(now);
}

membership::output
membership::received(const node_id& from, const gossip& message, time_point now) {
  begin(now);
  if (listens_to(from))
    hear(from, message.claims, now);
  return finish(now);
}

membership::output
membership::received(const node_id& from, const push_pull& message, time_point now) {
  begin(now);
  if (!listens_to(from))
    return finish(now);
  // Process the claims before answering, so that the reply refutes a claim that this node
  // is dead.
  hear(from, message.claims, now);
  if (message.what == push_pull::kind::request)
    send(from, push_pull{push_pull::kind::reply, all_claims()});
  return finish(now);
}

membership::output membership::peer_connected(
  const node_id& peer, troupe::incarnation incarnation, const std::string& dialled,
  time_point now) {
  begin(now);
  if (auto seed = seeds_.find(dialled); seed != seeds_.end())
    seed->second = peer;
  if (peer == self_ || !listens_to(peer) || phase_ != phase::running)
    return finish(now);
  heard_of(peer);
  const auto* known = table_.find(peer);
  auto as_expected = known != nullptr && known->state == member_state::alive
                     && known->node.incarnation == incarnation;
  // Links open and close frequently. Exchange tables only if the peer's state is
  // unexpected.
  if (!as_expected)
    exchange_with(peer);
  return finish(now);
}

membership::output
membership::link_broke(const node_id& peer, time_point now, duration silent_for) {
  begin(now);
  const auto* known = table_.find(peer);
  if (
    phase_ != phase::running || peer == self_ || known == nullptr
    || !present(known->state))
    return finish(now);
  probe_after_break(peer, silent_for, now);
  return finish(now);
}

membership::output membership::announce(
  const node_endpoints& endpoints, const std::string& meta, time_point now) {
  TROUPE_ASSERT(meta.size() <= meta_bytes_max);
  TROUPE_ASSERT(self().state == member_state::alive);
  begin(now);
  auto next = self();
  next.endpoints = endpoints;
  next.meta = meta;
  next.refutation = next.refutation.next();
  change_self(next);
  return finish(now);
}

membership::output membership::leave(time_point now) {
  begin(now);
  if (phase_ == phase::fresh || phase_ == phase::running) {
    phase_ = phase::leaving;
    leave_deadline_ = now + config_.leave_timeout;
    probes_.clear();
    auto next = self();
    next.state = member_state::left;
    change_self(next);
    next_gossip_ = now;
    gossip_round(now);
  }
  return finish(now);
}

const std::map<node_id, member>& membership::members() const { return table_.members(); }

const member* membership::find(const node_id& id) const { return table_.find(id); }

const member& membership::self() const { return *table_.find(self_); }

std::size_t membership::alive_count() const { return table_.alive_count(); }

void membership::begin(time_point now) {
  TROUPE_ASSERT(now >= now_);
  now_ = now;
  if (now - config_.late_wake > promised_wake_)
    stood_still(now - promised_wake_);
}

/// Extends all deadlines by the time in which this process did not run.
///
/// A process that was paused sees its expired timers before the answers that wait in its
/// sockets. Without this rule it would suspect the whole cluster. Lifeguard section IV-A
/// has the same aim, but detects the problem indirectly.
void membership::stood_still(duration lost) {
  health_.worsen(1);
  resumed_at_ = now_;
  for (auto& [seq, waiting] : probes_) {
    waiting.ask_helpers_at += lost;
    waiting.ends_at += lost;
    if (waiting.silent_since)
      *waiting.silent_since += lost;
  }
  for (auto& [id, open] : suspicions_)
    open.defer(lost);
}

membership::output membership::finish(time_point now) {
  if (phase_ == phase::leaving && (now >= leave_deadline_ || !queue_.contains(self_))) {
    phase_ = phase::departed;
    out_.news.push_back({member_event::departed, self(), {}});
  }
  promised_wake_ = std::max(now, next_wake());
  out_.next_wake = promised_wake_;
  return std::exchange(out_, output{});
}

time_point membership::next_wake() const {
  auto result = time_point::max();
  auto also = [&result](time_point due) { result = std::min(result, due); };
  for (const auto& [seq, waiting] : probes_)
    also(waiting.helpers_asked ? waiting.ends_at : waiting.ask_helpers_at);
  for (const auto& [seq, waiting] : relays_)
    also(waiting.nacked ? waiting.ends_at : waiting.nack_at);
  for (const auto& [id, open] : suspicions_)
    also(open.deadline());
  if (phase_ == phase::running) {
    also(next_probe_);
    also(next_push_pull_);
    also(next_reconnect_);
  }
  if (phase_ == phase::leaving)
    also(leave_deadline_);
  if (!queue_.empty() && (phase_ == phase::running || phase_ == phase::leaving))
    also(next_gossip_);
  return result;
}

bool membership::listens_to(const node_id& from) const {
  return phase_ != phase::fresh && from != self_;
}

void membership::send(const node_id& to, membership_message message) {
  out_.sends.push_back({to, std::move(message)});
}

// -- The part of `membership` that evaluates claims from other nodes.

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

// -- The part of `membership` that detects failures: SWIM section 3.1, with Lifeguard's
// local health (section IV-A).

namespace {

/// The maximum number of concurrent probes on behalf of other nodes. Further requests are
/// answered with a nack. Each probe lasts one interval, so normal operation stays far
/// below.
constexpr auto relay_count_max = std::size_t{1'024};

constexpr auto asked_suspicions_max = 4;

} // namespace

void membership::probe_next(time_point now) {
  next_probe_ = now + config_.probe_interval * health_.multiplier();
  auto wanted = [this](const node_id& id) { return !probing(id); };
  if (auto target = ring_.next(wanted, random_))
    start_probe(*target, now);
}

void membership::start_probe(const node_id& target, time_point now) {
  const auto& known = *table_.find(target);
  auto next = probe{};
  next.target = target;
  next.incarnation = known.node.incarnation;
  next.refutation = known.refutation;
  next.ask_helpers_at = now + config_.probe_timeout * health_.multiplier();
  next.ends_at = now + config_.probe_interval * health_.multiplier();
  last_seq_ = last_seq_.next();
  probes_.emplace(last_seq_, std::move(next));
  auto claims = claims_for(target);
  // Gossip may have passed this node by. If the target knows the outcome, it sends that back.
  for (auto left = asked_suspicions_max; const auto& [id, open] : suspicions_)
    if (id != target && open.min_elapsed(now) && left-- > 0)
      claims.push_back(*table_.find(id));
  send(target, ping{last_seq_, target, std::move(claims)});
}

bool membership::probing(const node_id& target) const {
  return std::ranges::any_of(
    probes_, [&target](const auto& entry) { return entry.second.target == target; });
}

void membership::probe_after_break(
  const node_id& target, duration silent_for, time_point now) {
  const auto was_probing = probing(target);
  if (!was_probing)
    start_probe(target, now);
  auto& [seq, waiting] = *std::ranges::find(
    probes_, target, [](const auto& entry) { return entry.second.target; });
  // A process that stands still hears nobody, so that time says nothing about the target.
  const auto silent_since = std::max(now - silent_for, resumed_at_);
  if (!waiting.silent_since)
    waiting.silent_since = silent_since;
  if (now - silent_since >= config_.probe_interval) {
    // The heartbeats of the link were a direct probe. Only the share of the helpers is left.
    waiting.ask_helpers_at = now;
    waiting.ends_at = now + config_.probe_timeout * health_.multiplier();
    ask_helpers(seq, waiting);
  } else if (was_probing && !waiting.helpers_asked) {
    // The ping of this probe may itself have caused the failed dial.
    ask_helpers(seq, waiting);
  }
}

void membership::heard_of(const node_id& target) {
  for (auto& [seq, waiting] : probes_)
    if (waiting.target == target)
      waiting.silent_since.reset();
  if (const auto found = suspicions_.find(target); found != suspicions_.end())
    found->second.relent();
}

void membership::advance_probes(time_point now) {
  auto failed = std::vector<probe>{};
  for (auto i = probes_.begin(); i != probes_.end();) {
    auto& [seq, waiting] = *i;
    if (now >= waiting.ends_at) {
      failed.push_back(std::move(waiting));
      i = probes_.erase(i);
      continue;
    }
    if (!waiting.helpers_asked && now >= waiting.ask_helpers_at)
      ask_helpers(seq, waiting);
    ++i;
  }
  for (const auto& x : failed)
    conclude_failed(x, now);
}

void membership::ask_helpers(probe_seq seq, probe& waiting) {
  auto able = std::vector<node_id>{};
  for (const auto& id : ring_.members())
    if (id != waiting.target && table_.find(id)->state == member_state::alive)
      able.push_back(id);
  waiting.helpers = draw(std::move(able), config_.indirect_probe_count, random_);
  waiting.helpers_asked = true;
  waiting.silent_helpers = {waiting.helpers.begin(), waiting.helpers.end()};
  for (const auto& helper : waiting.helpers)
    send(helper, ping_req{seq, waiting.target, claims_for(helper)});
}

/// A probe can fail because a few messages were lost. A link repeats what is lost, so its
/// silence is better evidence: it counts as suspicion, and half of the usual time suffices.
/// That needs an answer of a helper, which shows that this node is not the one that is cut off,
/// and all confirmations that a suspicion can get.
void membership::conclude_failed(const probe& failed, time_point now) {
  const auto* known = table_.find(failed.target);
  // If the member is gone, has restarted or has refuted since the probe began, the result
  // is obsolete.
  if (
    known == nullptr || !present(known->state)
    || known->node.incarnation != failed.incarnation
    || known->refutation != failed.refutation)
    return;
  // If the helpers did not answer either, this node may be the cause. If there were no
  // helpers, count the failed probe itself. memberlist does the same; Lifeguard counts
  // the failed probe in both cases.
  health_.worsen(
    failed.helpers.empty() ? 1U : static_cast<unsigned>(failed.silent_helpers.size()));
  accuse(failed.target, now);
  if (!failed.silent_since || failed.silent_helpers.size() == failed.helpers.size())
    return;
  suspicions_.at(failed.target).hasten(*failed.silent_since);
  // The helpers wait for confirmations, too, and gossip may pass them by.
  auto claim = *table_.find(failed.target);
  claim.accuser = self_;
  for (const auto& helper : failed.helpers)
    send(helper, gossip{{claim}});
}

membership::output
membership::received(const node_id& from, const ping_req& message, time_point now) {
  begin(now);
  if (!listens_to(from))
    return finish(now);
  hear(from, message.gossip, now);
  const auto& target = message.target;
  if (
    table_.find(target) == nullptr || target == self_
    || relays_.size() >= relay_count_max) {
    send(from, nack{message.seq});
    return finish(now);
  }
  // The nack is sent after 80 % of the time-out, so that it arrives before the asker's
  // probe ends (Lifeguard section IV-A).
  auto next = relay{
    from, message.seq, target, now + config_.probe_timeout * 4 / 5,
    now + config_.probe_interval};
  last_seq_ = last_seq_.next();
  relays_.emplace(last_seq_, next);
  send(target, ping{last_seq_, target, claims_for(target)});
  return finish(now);
}

void membership::advance_relays(time_point now) {
  for (auto i = relays_.begin(); i != relays_.end();) {
    auto& [seq, waiting] = *i;
    if (!waiting.nacked && now >= waiting.nack_at) {
      waiting.nacked = true;
      send(waiting.asker, nack{waiting.asker_seq});
    }
    // Keep it after the nack, because a late answer still helps the target.
    i = now >= waiting.ends_at ? relays_.erase(i) : std::next(i);
  }
}

void membership::answer_probe(const node_id& from, probe_seq seq) {
  if (const auto answered = probes_.extract(seq)) {
    heard_of(answered.mapped().target);
    health_.improve();
    return;
  }
  auto found = relays_.find(seq);
  if (found == relays_.end() || found->second.target != from)
    return;
  auto asker = found->second.asker;
  send(asker, ack{found->second.asker_seq, claims_for(asker)});
  relays_.erase(found);
}

// -- The part of `membership` that spreads claims, by gossip (SWIM section 4.1) and full
// exchanges, and that dials lost nodes.

/// Returns the claims for the next message to `to`. If `to` itself is suspect or dead,
/// that claim comes first, so that it can refute. Source: Lifeguard section IV-C, "Buddy
/// System", which does this for suspicions in pings only.
std::vector<member> membership::claims_for(const node_id& to) {
  auto count = ring_.members().size() + 1; // Includes this node.
  auto result = queue_.take(config_.gossip_bytes_max, retransmit_limit(config_, count));
  const auto* known = table_.find(to);
  auto accused
    = known != nullptr
      && (known->state == member_state::suspect || known->state == member_state::dead);
  auto about_reader = [&to](const member& claim) { return claim.node.id == to; };
  if (accused && std::ranges::none_of(result, about_reader))
    result.insert(result.begin(), *known);
  tell_ages(result);
  return result;
}

std::vector<member> membership::all_claims() const {
  auto result = std::vector<member>{};
  for (const auto& [id, known] : table_.members())
    result.push_back(known);
  tell_ages(result);
  return result;
}

void membership::tell_ages(std::vector<member>& claims) const {
  for (auto& claim : claims)
    if (auto since = gone_since_.find(claim.node.id); since != gone_since_.end())
      claim.gone_for = std::chrono::floor<std::chrono::seconds>(now_ - since->second);
}

void membership::gossip_round(time_point now) {
  auto speaks = phase_ == phase::running || phase_ == phase::leaving;
  if (!speaks || queue_.empty() || now < next_gossip_)
    return;
  next_gossip_ = now + config_.gossip_interval;
  auto chosen = draw(listeners(now), config_.gossip_node_count, random_);
  // There is no node to tell. Nodes that join later get all claims by a full exchange.
  if (chosen.empty())
    queue_.clear();
  for (const auto& to : chosen)
    if (auto claims = claims_for(to); !claims.empty())
      send(to, gossip{std::move(claims)});
}

/// Returns the present members and those that died recently. The latter may be alive and
/// must get the chance to refute. While this node leaves, they are omitted.
std::vector<node_id> membership::listeners(time_point now) {
  std::erase_if(recently_dead_, [this, now](const auto& entry) {
    return now - entry.second >= config_.gossip_to_dead_for;
  });
  auto result = ring_.members();
  if (phase_ != phase::leaving)
    for (const auto& [id, since] : recently_dead_)
      result.push_back(id);
  return result;
}

void membership::push_pull_next(time_point now) {
  next_push_pull_ = now + push_pull_period(config_, table_.present_count());
  for (const auto& peer : draw(ring_.members(), 1, random_))
    exchange_with(peer);
}

void membership::exchange_with(const node_id& peer) {
  send(peer, push_pull{push_pull::kind::request, all_claims()});
}

void membership::reconnect(time_point now) {
  auto alone = table_.present_count() == 1;
  next_reconnect_ = now + (alone ? config_.join_interval : config_.reconnect_interval);
  out_.redials = lost_contacts();
}

/// Returns the seeds at which no present member answered, and some members that died or
/// left. Dialling them merges the parts of a partitioned cluster when the network is
/// repaired, and finds a node that is started again but knows no address of the others.
std::vector<membership::contact> membership::lost_contacts() {
  auto result = std::vector<contact>{};
  for (const auto& [address, met] : seeds_) {
    const auto* known = table_.find(met);
    if (known == nullptr || !present(known->state))
      result.push_back({address, {}});
  }
  auto gone = std::vector<node_id>{};
  for (const auto& [id, known] : table_.members())
    if (!present(known.state) && !seeds_.contains(known.endpoints.link))
      gone.push_back(id);
  for (const auto& id : draw(std::move(gone), config_.reconnect_count, random_))
    result.push_back({table_.find(id)->endpoints.link, id});
  return result;
}

} // namespace troupe::cluster
