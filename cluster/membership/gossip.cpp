/// The part of `membership` that spreads claims, by gossip (SWIM section 4.1) and full
/// exchanges, and that dials lost nodes.
#include "cluster/membership/membership.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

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
