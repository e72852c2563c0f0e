#include "router/data/map_builder.hpp"

#include "cluster/model/member_meta.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>
#include <set>

namespace troupe::router {

namespace {

error unreadable(const registry::view_entry& x, const error& why) {
  return fail(
    ec::malformed, "entry " + to_string(x.key) + " of " + to_string(x.owner)
                     + " does not parse: " + render(why));
}

bool is_placement(const std::string& key) {
  return key.starts_with(storage::placement_prefix);
}

} // namespace

// -- the registry

std::vector<error> data_map_builder::configs(const registry::push& x) {
  if (x.snapshot) {
    replicas_.clear();
    slots_ = {};
  }
  auto result = std::vector<error>{};
  for (const auto& change : *x.changes)
    if (auto why = config(change))
      result.push_back(std::move(why));
  return result;
}

error data_map_builder::config(const registry::view_change& x) {
  const auto& key = x.entry.key.name;
  if (!x.entry.owner.is_catalog())
    return {};
  if (key == storage::slot_map_key) {
    auto slots = storage::decode_slot_map(x.entry.value);
    if (!slots)
      return unreadable(x.entry, slots.error());
    slots_ = x.removed ? storage::slot_map{} : std::move(*slots);
  } else if (is_placement(key)) {
    auto placed = storage::decode_placement(x.entry.value);
    if (!placed)
      return unreadable(x.entry, placed.error());
    replicas_.erase(placed->shard);
    if (!x.removed)
      for (const auto& member : placed->members)
        replicas_[placed->shard].push_back(member.node);
  }
  return {};
}

// Keeps the highest epochs. An entry may be missing from a snapshot because it is hidden,
// and older masterships are over nevertheless.
std::vector<error> data_map_builder::roles(const registry::push& x) {
  if (x.snapshot)
    for (auto& [name, roles] : roles_)
      roles.shown.clear();
  auto result = std::vector<error>{};
  for (const auto& change : *x.changes)
    if (auto why = role(change))
      result.push_back(std::move(why));
  return result;
}

error data_map_builder::role(const registry::view_change& x) {
  const auto& entry = x.entry;
  if (!entry.key.name.starts_with("shard/"))
    return {}; // Another one says that a replica is damaged.
  auto role = storage::decode_shard_role(entry.value);
  if (!role)
    return unreadable(entry, role.error());
  if (
    entry.key.name != storage::shard_name(role->shard) || entry.owner.is_catalog()
    || entry.owner.node() != role->node)
    return fail(
      ec::malformed, "entry " + to_string(entry.key) + " of " + to_string(entry.owner)
                       + " names another shard or node");
  auto& roles = roles_[entry.key.name];
  roles.shard = role->shard;
  auto place = std::pair{entry.owner, entry.key.instance};
  if (x.removed) {
    roles.shown.erase(place);
  } else {
    roles.highest = std::max(roles.highest, role->at);
    roles.shown.insert_or_assign(
      place, storage::shard_master{role->at, role->node, role->incarnation});
    const auto as_of = storage::position{role->at, role->as_of};
    if (!role->members.empty() && as_of >= roles.members_as_of) {
      roles.members_as_of = as_of;
      roles.members.clear();
      for (const auto& member : role->members)
        roles.members.push_back(member.node);
    }
  }
  return {};
}

void data_map_builder::follows(
  shard_id shard, const std::optional<storage::shard_master>& master) {
  auto name = storage::shard_name(shard);
  if (!master && !roles_.contains(name))
    return;
  auto& roles = roles_[name];
  roles.shard = shard;
  roles.followed = master;
  if (master)
    roles.highest = std::max(roles.highest, master->at);
}

// -- membership

void data_map_builder::member(const cluster::member_news& x) {
  using enum cluster::member_event;
  const auto& about = x.about;
  switch (x.what) {
    case joined:
    case restarted:
    case updated:
    case suspected:
    case refuted:
    case died:
    case left: {
      const auto meta = cluster::decode_member_meta(about.meta);
      nodes_[about.node.id]
        = {about.node.name,      about.node.incarnation, about.endpoints,
           present(about.state), meta.resp_cluster_port, meta.checks_order,
           meta.knows_replies};
      break;
    }
    case reclaimed:
      nodes_.erase(about.node.id);
      break;
    case name_conflict:
    case accused:
    case outlived:
    case cloned:
    case departed:
      break; // These do not change who is present.
  }
}

// -- the map

// A later incarnation of the node is not the one that was elected. If membership reports
// an earlier one, it does not know the latest yet.
bool data_map_builder::may_be_there(const storage::shard_master& x) const {
  auto node = nodes_.find(x.node);
  return node != nodes_.end() && node->second.present
         && node->second.incarnation <= x.incarnation;
}

std::optional<node_id> data_map_builder::master_of(const shard_roles& x) const {
  auto counts = [&](const storage::shard_master& said) {
    return said.at == x.highest && may_be_there(said);
  };
  if (x.followed && counts(*x.followed))
    return x.followed->node;
  for (const auto& [place, announced] : x.shown)
    if (counts(announced))
      return announced.node;
  return std::nullopt;
}

// Membership lists nodes for a day after they have died or left. The map needs these only
// if replicas are placed on them.
std::map<node_id, data_node>
data_map_builder::listed_nodes(const std::map<shard_id, shard_route>& shards) const {
  auto holders = std::set<node_id>{};
  for (const auto& [shard, route] : shards)
    holders.insert(route.replicas.begin(), route.replicas.end());
  auto result = nodes_;
  std::erase_if(result, [&](const auto& x) {
    return !x.second.present && !holders.contains(x.first);
  });
  return result;
}

data_map_ptr data_map_builder::build() {
  auto shards = std::map<shard_id, shard_route>{};
  for (const auto& [shard, replicas] : replicas_)
    shards[shard].replicas = replicas;
  for (const auto& [name, roles] : roles_) {
    auto& route = shards[roles.shard];
    if (!roles.members.empty())
      route.replicas = roles.members;
    route.at = roles.highest;
    route.master = master_of(roles);
  }
  auto nodes = listed_nodes(shards);
  auto unchanged
    = shards == last_->shards() && nodes == last_->nodes() && slots_ == last_->slots();
  if (!unchanged)
    last_ = std::make_shared<data_map>(
      last_->version() + 1, slots_, std::move(shards), std::move(nodes));
  return last_;
}

} // namespace troupe::router
