#include "registry/registry_core.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::registry {

registry_core::registry_core(
  const registry_config& config, const node_id& self, troupe::incarnation incarnation,
  std::uint64_t seed, time_point now)
    : config_{config}, self_{self},
      incarnation_{incarnation}, random_{seed}, table_{config}, watch_{config},
      subscriptions_{config}, next_collect_{now + config.collect_interval} {
  TROUPE_ASSERT(incarnation.value() > 0);
  table_.found(owner_id::catalog(), {});
  table_.found(owner_id{self}, {incarnation.value(), 0});
  // Nodes that start together should not gossip at the same moments.
  next_gossip_ = now + random_.between(duration{0}, duration{config.gossip_interval});
}

registry_core::output registry_core::finish(turn& t) {
  subscriptions_.publish(t.changes, t.out.pushes);
  t.out.probes = watch_.due_probes(t.now);
  t.out.wake = std::min(next_gossip_, next_collect_);
  if (auto probe = watch_.next_probe())
    t.out.wake = std::min(t.out.wake, *probe);
  return std::move(t.out);
}

expected<registry_core::output>
registry_core::put(const entry_key& key, byte_buffer value, time_point now) {
  auto t = turn{now, {}, {}};
  const auto* old = table_.find(self())->find(key);
  if (old != nullptr && old->value == value)
    return finish(t);
  if (auto failure = table_.put(self(), key, std::move(value), next_own(), now))
    return failure;
  refresh(self(), key, t);
  push_directly(self(), {key}, t);
  return finish(t);
}

expected<registry_core::output>
registry_core::erase(const entry_key& key, time_point now) {
  auto t = turn{now, {}, {}};
  if (auto failure = table_.erase(self(), key, next_own(), now))
    return failure;
  refresh(self(), key, t);
  push_directly(self(), {key}, t);
  return finish(t);
}

registry_core::output registry_core::deregister_all(time_point now) {
  auto t = turn{now, {}, {}};
  auto keys = std::vector<entry_key>{};
  for (const auto& [key, x] : table_.find(self())->records())
    if (x.live())
      keys.push_back(key);
  for (const auto& key : keys) {
    auto failure = table_.erase(self(), key, next_own(), now);
    TROUPE_ASSERT(!failure);
    refresh(self(), key, t);
  }
  push_directly(self(), keys, t);
  return finish(t);
}

expected<registry_core::output> registry_core::catalog_changed(
  version from, version to, std::vector<entry> changes, time_point now) {
  return tell_catalog(
    {.owner = owner_id::catalog(),
     .from = from,
     .to = to,
     .full = false,
     .floor = {},
     .entries = std::move(changes)},
    now);
}

expected<registry_core::output>
registry_core::catalog_snapshot(version at, std::vector<entry> entries, time_point now) {
  // The snapshot has no tombstones, so whoever stands before it needs all of it.
  return tell_catalog(
    {.owner = owner_id::catalog(),
     .from = {},
     .to = at,
     .full = true,
     .floor = at,
     .entries = std::move(entries)},
    now);
}

expected<registry_core::output>
registry_core::tell_catalog(const owner_delta& delta, time_point now) {
  auto t = turn{now, {}, {}};
  auto merged = table_.merge(delta, now);
  if (!merged)
    return std::move(merged.error());
  if (merged->what == verdict::gap)
    return fail(
      ec::wrong_state, "the registry has version " + to_string(version_of(delta.owner))
                         + " of the catalog, and the changes begin after version "
                         + to_string(delta.from) + "; send the earlier ones first");
  for (const auto& key : merged->changed)
    refresh(delta.owner, key, t);
  push_directly(delta.owner, merged->changed, t);
  return finish(t);
}

registry_core::output registry_core::owner_up(
  const node_id& node, troupe::incarnation incarnation, time_point now) {
  auto t = turn{now, {}, {}};
  if (node == self_)
    return finish(t);
  if (const auto* known = watch_.find(node);
      known != nullptr && known->incarnation < incarnation)
    peers_.erase(node); // The new process has received nothing yet.
  refresh_owners(watch_.up(node, incarnation, now), t);
  return finish(t);
}

registry_core::output registry_core::owner_down(
  const node_id& node, troupe::incarnation incarnation, time_point now) {
  auto t = turn{now, {}, {}};
  if (node != self_)
    refresh_owners(watch_.down(node, incarnation, census(), now), t);
  return finish(t);
}

registry_core::output registry_core::owner_left(
  const node_id& node, troupe::incarnation incarnation, time_point now) {
  auto t = turn{now, {}, {}};
  if (node == self_ || watch_.left(node, incarnation, now).empty())
    return finish(t);
  auto owner = owner_id{node};
  refresh_owner(owner, t);
  peers_.erase(node);
  if (version_of(owner).era <= incarnation.value())
    table_.forget(owner);
  return finish(t);
}

registry_core::output registry_core::probed(
  const node_id& node, troupe::incarnation incarnation, bool answered, time_point now) {
  auto t = turn{now, {}, {}};
  refresh_owners(watch_.probed(node, incarnation, answered, now), t);
  return finish(t);
}

expected<registry_core::output>
registry_core::subscribe(subscriber_id id, const pattern& wanted, time_point now) {
  auto t = turn{now, {}, {}};
  if (auto failure = subscriptions_.add(id, wanted, view_, t.out.pushes))
    return failure;
  const auto key = consumer_key(wanted);
  const auto* known = table_.find(self())->find(key);
  // Without room for the entry, the subscriber's changes come by gossip.
  if ((known != nullptr && known->live()) || table_.put(self(), key, {}, next_own(), now))
    return finish(t);
  refresh(self(), key, t);
  if (!wanted.name.empty())
    for (const auto& writer : view_.owners(wanted.kind, wanted.name))
      push_to(writer, self(), false, t);
  return finish(t);
}

registry_core::output registry_core::unsubscribe(subscriber_id id, time_point now) {
  auto t = turn{now, {}, {}};
  const auto unwanted = subscriptions_.remove(id);
  // `deregister_all` may have removed the entry before.
  if (unwanted && !table_.erase(self(), consumer_key(*unwanted), next_own(), now))
    refresh(self(), consumer_key(*unwanted), t);
  return finish(t);
}

expected<registry_core::output>
registry_core::acked(subscriber_id id, std::uint64_t number, time_point now) {
  auto t = turn{now, {}, {}};
  if (auto failure = subscriptions_.acked(id, number, view_, t.out.pushes))
    return failure;
  return finish(t);
}

registry_core::output registry_core::tick(time_point now) {
  auto t = turn{now, {}, {}};
  if (now >= next_gossip_) {
    next_gossip_ = now + config_.gossip_interval;
    gossip(t);
  }
  if (now >= next_collect_) {
    next_collect_ = now + config_.collect_interval;
    collect(t);
  }
  return finish(t);
}

owner_state registry_core::state_of(const node_id& node) const {
  if (node == self_)
    return owner_state::up;
  const auto* known = watch_.find(node);
  return known == nullptr ? owner_state::unknown : known->state;
}

bool registry_core::served(const owner_id& owner) const {
  if (owner.is_catalog() || owner == self())
    return true;
  const auto* known = watch_.find(owner.node());
  return known != nullptr && known->served()
         && version_of(owner).era == known->incarnation.value();
}

view_entry registry_core::served_as(
  const owner_id& owner, const entry_key& key, const owner_table::record& x) const {
  auto unconfirmed
    = !owner.is_catalog() && state_of(owner.node()) == owner_state::unconfirmed;
  return {key, owner, x.written, *x.value, unconfirmed};
}

void registry_core::refresh(const owner_id& owner, const entry_key& key, turn& t) {
  const auto* x = table_.find(owner)->find(key);
  if (x != nullptr && x->live() && served(owner))
    view_.show(served_as(owner, key, *x), t.changes);
  else
    view_.hide(owner, key, t.changes);
}

void registry_core::refresh_owner(const owner_id& owner, turn& t) {
  if (const auto* found = table_.find(owner))
    for (const auto& [key, x] : found->records())
      refresh(owner, key, t);
}

void registry_core::refresh_owners(const std::vector<node_id>& nodes, turn& t) {
  for (const auto& node : nodes)
    refresh_owner(owner_id{node}, t);
}

void registry_core::collect(turn& t) {
  auto until = t.now - config_.retention;
  table_.drop_tombstones(until);
  auto over = std::vector<node_id>{};
  for (const auto& [node, known] : watch_.owners())
    if (!known.served() && known.since <= until)
      over.push_back(node);
  for (const auto& node : over) {
    // The view contains no entries of owners that are not served.
    table_.forget(owner_id{node});
    watch_.forget(node);
    peers_.erase(node);
  }
}

provider_census registry_core::census() const {
  auto result = provider_census{};
  for (const auto& [owner, x] : table_.owners()) {
    if (owner.is_catalog())
      continue;
    const auto* known = watch_.find(owner.node());
    if (
      owner != self()
      && (known == nullptr || known->incarnation.value() != x.current().era))
      continue;
    for (const auto& [key, record] : x.records())
      if (record.live() && key.kind == entry_kind::provider)
        result[owner.node()].push_back(key.name);
  }
  return result;
}

// -- The messages between registries.

registry_core::output registry_core::sync_with(const node_id& peer, time_point now) {
  auto t = turn{now, {}, {}};
  t.out.sends.push_back({peer, {.deltas = {}, .have = whole_digest()}});
  return finish(t);
}

void registry_core::gossip(turn& t) {
  auto peers = std::vector<node_id>{};
  for (const auto& [node, known] : watch_.owners())
    if (known.state == owner_state::up || known.state == owner_state::vouched)
      peers.push_back(node);
  for (const auto& peer : draw(std::move(peers), config_.gossip_fanout))
    t.out.sends.push_back({peer, {.deltas = {}, .have = whole_digest()}});
}

std::vector<node_id>
registry_core::draw(std::vector<node_id> peers, std::size_t count_max) {
  if (peers.size() <= count_max)
    return peers;
  for (std::size_t i = 0; i < count_max; ++i)
    std::swap(peers[i], peers[i + random_.below(peers.size() - i)]);
  peers.resize(count_max);
  return peers;
}

digest registry_core::whole_digest() const {
  auto result = digest{digest::scope::all, {}};
  for (const auto& [node, known] : watch_.owners())
    if (known.state == owner_state::left)
      result.versions[owner_id{node}] = version::end_of(known.incarnation.value());
  for (const auto& [owner, x] : table_.owners())
    result.versions[owner] = x.current();
  return result;
}

registry_core::output
registry_core::heard(const node_id& peer, const sync_message& message, time_point now) {
  auto t = turn{now, {}, {}};
  auto reply = sync_message{};
  auto asks = digest{digest::scope::listed, {}};
  auto advanced = false;
  for (const auto& delta : message.deltas) {
    auto before = version_of(delta.owner);
    auto starts_later = take_in(peer, delta, t) == verdict::gap;
    advanced = advanced || version_of(delta.owner) != before;
    // A rejected delta is not requested again: it would be rejected again.
    if (starts_later || (message.ack && version_of(delta.owner) >= delta.to))
      asks.versions[delta.owner] = version_of(delta.owner);
  }
  if (message.have) {
    note_progress(peer, *message.have);
    answer(peer, *message.have, reply);
    if (message.have->about == digest::scope::all)
      ask_for_missing(peer, *message.have, asks, t);
  }
  if (message.more && advanced)
    reply.have = whole_digest();
  else if (!asks.versions.empty())
    reply.have = std::move(asks);
  if (!reply.empty())
    t.out.sends.push_back({peer, std::move(reply)});
  return finish(t);
}

verdict registry_core::take_in(const node_id& peer, const owner_delta& delta, turn& t) {
  if (delta.owner == self()) {
    check_own(peer, delta.to, t);
    return verdict::old;
  }
  if (left_by(delta.owner, delta.to.era))
    return verdict::old;
  auto merged = table_.merge(delta, t.now);
  if (!merged) {
    t.out.reports.push_back({peer, delta.owner, std::move(merged.error())});
    return verdict::old;
  }
  if (merged->what == verdict::merged && !delta.owner.is_catalog())
    watch_.heard_of(delta.owner.node(), incarnation{delta.to.era}, t.now);
  for (const auto& key : merged->changed)
    refresh(delta.owner, key, t);
  return merged->what;
}

void registry_core::check_own(const node_id& peer, version claimed, turn& t) {
  if (claimed <= version_of(self()))
    return;
  t.out.reports.push_back(
    {peer, self(),
     fail(
       ec::already_exists, "the peer has version " + to_string(claimed)
                             + " of this node's entries, but this node has written only "
                             + to_string(version_of(self()))
                             + "; is another node running on a copy of its data "
                               "directory?")});
}

void registry_core::answer(const node_id& peer, const digest& have, sync_message& reply) {
  auto start = table_.owners().begin();
  // Start with a random owner: a busy one must not use up the limit each time.
  std::advance(start, random_.below(table_.owners().size()));
  auto offer = table_.lacking(
    have, start->first, [this](const owner_id& owner) { return relayed(owner); });
  for (const auto& delta : offer.deltas) {
    if (auto* known = progress_of(peer, delta.owner))
      known->sent = delta.to;
    // This may be the rest of a message of `remind`, which has to be confirmed.
    reply.ack
      = reply.ack || (have.about == digest::scope::listed && delta.owner == self());
  }
  reply.deltas = std::move(offer.deltas);
  reply.more = offer.more;
}

void registry_core::ask_for_missing(
  const node_id& peer, const digest& have, digest& asks, turn& t) {
  for (const auto& [owner, theirs] : have.versions) {
    if (owner == self())
      check_own(peer, theirs, t);
    else if (wanted(owner, theirs))
      asks.versions[owner] = version_of(owner);
  }
}

registry_core::progress*
registry_core::progress_of(const node_id& peer, const owner_id& owner) {
  const auto* known = watch_.find(peer);
  if (known == nullptr || !known->served())
    return nullptr;
  if (owner.is_catalog())
    return &peers_[peer].catalog;
  return owner == self() ? &peers_[peer].own : nullptr;
}

void registry_core::note_progress(const node_id& peer, const digest& have) {
  for (const auto& owner : {self(), owner_id::catalog()}) {
    auto* known = progress_of(peer, owner);
    if (known == nullptr)
      continue;
    auto listed = have.versions.find(owner);
    if (listed != have.versions.end())
      *known = {listed->second, listed->second};
    else if (have.about == digest::scope::all)
      *known = {};
  }
}

void registry_core::push_directly(
  const owner_id& owner, const std::vector<entry_key>& keys, turn& t) {
  auto wanted = std::set<node_id>{};
  for (const auto& key : keys)
    wanted.merge(consumers_of(key));
  for (const auto& peer : draw({wanted.begin(), wanted.end()}, config_.push_fanout_max))
    push_to(peer, owner, false, t);
}

void registry_core::push_to(
  const node_id& peer, const owner_id& owner, bool ack, turn& t) {
  auto* known = progress_of(peer, owner);
  if (known == nullptr)
    return;
  const auto& written = *table_.find(owner);
  auto delta = written.delta_since(known->sent, config_.delta_bytes_max);
  if (!delta)
    return;
  known->sent = delta->to;
  auto message = sync_message{.deltas = {}, .have = {}, .more = false, .ack = ack};
  message.more = delta->to < written.current();
  message.deltas.push_back(std::move(*delta));
  t.out.sends.push_back({peer, std::move(message)});
}

std::set<node_id> registry_core::consumers_of(const entry_key& key) const {
  auto result = std::set<node_id>{};
  for (const auto& wanted : {pattern{key.kind, key.name}, pattern{key.kind, {}}}) {
    const auto entry = consumer_key(wanted);
    result.merge(view_.owners(entry.kind, entry.name, entry.instance));
  }
  result.erase(self_);
  return result;
}

std::set<node_id> registry_core::behind(entry_kind kind) const {
  auto result = std::set<node_id>{};
  for (const auto& [key, x] : table_.find(self())->records())
    if (x.live() && key.kind == kind)
      result.merge(consumers_of(key));
  std::erase_if(result, [&](const node_id& node) {
    auto known = peers_.find(node);
    return known != peers_.end() && known->second.own.confirmed >= version_of(self());
  });
  return result;
}

registry_core::output registry_core::remind(entry_kind kind, time_point now) {
  auto t = turn{now, {}, {}};
  const auto late = behind(kind);
  for (const auto& peer : draw({late.begin(), late.end()}, config_.push_fanout_max)) {
    if (auto* known = progress_of(peer, self()))
      known->sent = known->confirmed; // What was sent since then may be lost.
    push_to(peer, self(), true, t);
  }
  return finish(t);
}

bool registry_core::left_by(const owner_id& owner, std::uint64_t era) const {
  if (owner.is_catalog())
    return false;
  const auto* known = watch_.find(owner.node());
  return known != nullptr && known->state == owner_state::left
         && era <= known->incarnation.value();
}

bool registry_core::wanted(const owner_id& owner, version offered) const {
  if (offered.is_end() || offered <= version_of(owner))
    return false;
  if (owner.is_catalog())
    return true;
  const auto* known = watch_.find(owner.node());
  return known == nullptr || offered.era > known->incarnation.value()
         || known->state == owner_state::unknown || known->served();
}

bool registry_core::relayed(const owner_id& owner) const {
  if (owner.is_catalog() || owner == self())
    return true;
  // Entries of dead owners are not passed on. Otherwise the nodes would exchange them again
  // and again, and each time the retention would start anew.
  const auto* known = watch_.find(owner.node());
  return known != nullptr && known->served()
         && version_of(owner).era >= known->incarnation.value();
}

} // namespace troupe::registry
