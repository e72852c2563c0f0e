/// The part of `membership` that detects failures: SWIM section 3.1, with Lifeguard's
/// local health (section IV-A).
#include "cluster/membership/membership.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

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

} // namespace troupe::cluster
