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

} // namespace troupe::cluster
