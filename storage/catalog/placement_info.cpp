#include "storage/catalog/placement_info.hpp"

#include "actors/base/config.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::storage {

namespace {

using registry::entry_kind;

error unread(const registry::view_entry& x, const error& why) {
  return fail(
    ec::malformed, "entry " + to_string(x.key) + " of " + to_string(x.owner)
                     + " does not parse: " + render(why));
}

} // namespace

// -- events

void placement_info::member(const cluster::member_news& x, time_point now) {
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
      auto& node = nodes_[about.node.id];
      if (!present(about.state) && present(node.state))
        node.gone_since = now - about.gone_for;
      node.name = about.node.name;
      node.incarnation = about.node.incarnation;
      node.meta = cluster::decode_member_meta(about.meta);
      node.state = about.state;
      missing_since_.erase(about.node.id);
      break;
    }
    case reclaimed:
      nodes_.erase(about.node.id);
      missing_since_[about.node.id] = now - replace_after_;
      break;
    case name_conflict:
    case accused:
    case outlived:
    case cloned:
    case departed:
      break; // These do not change who is present.
  }
}

std::vector<error>
placement_info::entries(const registry::push& x, time_point now, wall_point wall) {
  const auto of_catalog = x.wanted.kind == entry_kind::config;
  if (x.snapshot && of_catalog) {
    placements_.clear();
    has_slot_map_ = false;
  } else if (x.snapshot) {
    damaged_.clear();
    for (auto& [shard, masters] : masters_)
      masters.shown.clear();
  }
  auto result = std::vector<error>{};
  for (const auto& change : *x.changes)
    if (auto why = of_catalog ? config(change, now, wall) : role(change))
      result.push_back(unread(change.entry, why));
  return result;
}

error placement_info::config(
  const registry::view_change& x, time_point now, wall_point wall) {
  const auto& entry = x.entry;
  if (!entry.owner.is_catalog())
    return {};
  if (entry.key.name == slot_map_key) {
    has_slot_map_ = !x.removed;
  } else if (entry.key.name == node_orders_key) {
    auto orders = decode_node_orders(entry.value);
    if (!orders)
      return orders.error();
    try_orders(x.removed ? node_orders{} : *orders, now, wall);
  } else if (entry.key.name == node_names_key) {
    auto names = decode_node_names(entry.value);
    names_ = names && !x.removed ? std::move(*names) : node_names{};
    return names ? error{} : names.error();
  } else if (const auto shard = shard_of_placement_key(entry.key.name)) {
    if (x.removed) {
      placements_.erase(*shard);
      return {};
    }
    auto& known = placements_[*shard];
    if (entry.written.number < known.version)
      return {}; // The registry does not know the latest one of this node yet.
    known.version = entry.written.number;
    auto placed = decode_placement(entry.value);
    known.what = placed ? std::optional{std::move(*placed)} : std::nullopt;
    return placed ? error{} : placed.error();
  }
  return {};
}

error placement_info::role(const registry::view_change& x) {
  const auto& entry = x.entry;
  if (entry.key.name.starts_with(damage_prefix)) {
    const auto damage = decode_damage(entry.value);
    if (!damage)
      return damage.error();
    if (x.removed)
      damaged_.erase({entry.owner, damage->shard});
    else
      damaged_[{entry.owner, damage->shard}] = damage->replica;
    return {};
  }
  auto role = decode_shard_role(entry.value);
  if (!role)
    return role.error();
  auto& masters = masters_[role->shard];
  if (x.removed) {
    masters.shown.erase(entry.owner);
  } else {
    masters.highest = std::max(masters.highest, role->at);
    masters.shown.insert_or_assign(entry.owner, std::move(*role));
  }
  return {};
}

void placement_info::placed(const placement& x, std::uint64_t version) {
  placements_[x.shard] = {x, version};
}

void placement_info::try_orders(const node_orders& x, time_point now, wall_point wall) {
  orders_ = x;
  maintained_until_.clear();
  for (const auto& order : x.nodes) {
    const auto until
      = wall_point{} + std::chrono::milliseconds{order.maintained_until_ms};
    if (until > wall)
      maintained_until_[order.node] = now + (until - wall);
  }
}

std::map<shard_id, placement> placement_info::placements() const {
  auto result = std::map<shard_id, placement>{};
  for (const auto& [shard, known] : placements_)
    result.emplace(shard, known.what.value_or(placement{}));
  return result;
}

bool placement_info::is_alive(const node_id& id) const {
  const auto found = nodes_.find(id);
  return found != nodes_.end() && found->second.state == cluster::member_state::alive;
}

std::map<node_id, node_name> placement_info::data_nodes() const {
  auto result = std::map<node_id, node_name>{};
  for (const auto& [id, x] : nodes_)
    if (x.state == cluster::member_state::alive && x.meta.has(cluster::node_role::data))
      result.emplace(id, x.name);
  return result;
}

std::optional<node_names> placement_info::names_to_write() const {
  auto result = node_names{};
  auto is_news = false;
  const auto add = [&](const node_id& id) {
    const auto stored = names_.of.find(id);
    if (const auto known = nodes_.find(id); known != nodes_.end()) {
      result.of.emplace(id, known->second.name);
      is_news
        = is_news || stored == names_.of.end() || stored->second != known->second.name;
    } else if (stored != names_.of.end()) {
      result.of.insert(*stored);
    }
  };
  for (const auto& [shard, known] : placements_) {
    if (known.what)
      for (const auto& each : known.what->members)
        add(each.node);
    // A replica that is being replaced is only in the report of its master.
    if (const auto master = master_of(shard))
      for (const auto& each : master->members)
        add(each.node);
  }
  return is_news ? std::optional{std::move(result)} : std::nullopt;
}

std::vector<node_id> placement_info::retired_nodes() const {
  auto result = std::vector<node_id>{};
  for (const auto& [id, x] : nodes_)
    if (const auto* order = orders_.find(id);
        order != nullptr && !present(x.state) && x.incarnation <= order->leaving)
      result.push_back(id);
  return result;
}

/// For a node that membership does not know.
node_name placement_info::stored_name_of(const node_id& id) const {
  const auto found = names_.of.find(id);
  return found != names_.of.end() ? found->second : node_name{to_string(id).substr(0, 8)};
}

// -- judgement

std::optional<shard_role_entry> placement_info::master_of(shard_id shard) const {
  const auto found = masters_.find(shard);
  if (found == masters_.end())
    return std::nullopt;
  for (const auto& [owner, role] : found->second.shown)
    // Masters of earlier versions do not report the members.
    if (role.at == found->second.highest && !role.members.empty())
      return role;
  return std::nullopt;
}

bool placement_info::in_maintenance(const node_id& id, time_point now) const {
  const auto found = maintained_until_.find(id);
  return found != maintained_until_.end() && now < found->second;
}

/// Whether the node was started again with an empty disk, and so has a new id.
bool placement_info::has_successor(const node_id& id, const known_node& x) const {
  return std::ranges::any_of(nodes_, [&](const auto& other) {
    return other.first != id && other.second.name == x.name
           && other.second.state == cluster::member_state::alive;
  });
}

/// Whether another node of this name seems to run. One of them is usually a process that has
/// ended, and is soon declared dead.
bool placement_info::has_namesake(const node_id& id, const known_node& x) const {
  return std::ranges::any_of(nodes_, [&](const auto& other) {
    return other.first != id && other.second.name == x.name
           && present(other.second.state);
  });
}

node_verdict
placement_info::verdict_on(const node_id& id, const known_node& x, time_point now) const {
  using enum node_use;
  const auto& name = x.name.value();
  const auto* order = orders_.find(id);
  const auto is_gone = !present(x.state);
  if (is_gone && has_successor(id, x))
    return {empties, name + " has lost its disk"};
  if (order != nullptr && order->drained)
    return {empties, name + " is drained"};
  if (order != nullptr && order->empties(x.incarnation))
    return {empties, name + (is_gone ? " has left" : " leaves")};
  if (in_maintenance(id, now))
    return {keeps, name + " is in maintenance"};
  if (is_gone && now - x.gone_since >= replace_after_)
    return {empties, name + " is gone for more than " + to_text(replace_after_)};
  if (x.state != cluster::member_state::alive)
    return {keeps, name + " does not answer"};
  if (has_namesake(id, x))
    return {keeps, "two nodes have the name " + name};
  return {};
}

planned_node
placement_info::judge(const node_id& id, const known_node& x, time_point now) const {
  using cluster::node_role;
  auto result = planned_node{x.name, x.meta.zone};
  result.alive = present(x.state);
  result.in_maintenance = in_maintenance(id, now);
  result.data = result.catalog = verdict_on(id, x, now);
  const auto restrict = [&](node_verdict& verdict, node_role role) {
    if (verdict.use != node_use::empties && !x.meta.has(role))
      verdict = {
        node_use::empties,
        x.name.value() + " does not have the role " + std::string{to_string(role)}};
  };
  restrict(result.data, node_role::data);
  restrict(result.catalog, node_role::management);
  return result;
}

plan_input placement_info::input(time_point now) {
  auto result = plan_input{};
  result.replica_count = replica_count_;
  for (const auto& [id, x] : nodes_)
    result.nodes.emplace(id, judge(id, x, now));
  for (const auto& [shard, known] : placements_) {
    if (!known.what)
      continue;
    auto& planned = result.shards[shard];
    planned = {*known.what, known.version, master_of(shard), {}};
    for (const auto& member : planned.wanted.members) {
      if (!result.nodes.contains(member.node)) {
        auto missing = known_node{stored_name_of(member.node), {}, {}, {}, {}};
        missing.state = cluster::member_state::dead;
        missing.gone_since = missing_since_.try_emplace(member.node, now).first->second;
        result.nodes.emplace(member.node, judge(member.node, missing, now));
      }
      for (const auto& [where, replica] : damaged_)
        if (where.second == shard && replica == member.replica)
          planned.damaged.insert(replica);
    }
    // One that is being replaced explains its move.
    if (planned.master)
      for (const auto& [where, replica] : damaged_)
        if (
          where.second == shard
          && std::ranges::count(planned.master->members, replica, &member::replica) > 0)
          planned.damaged.insert(replica);
  }
  return result;
}

time_point placement_info::next_change(time_point now) const {
  auto result = time_point::max();
  const auto consider = [&](time_point x) {
    if (x > now)
      result = std::min(result, x);
  };
  for (const auto& [id, x] : nodes_)
    if (!present(x.state))
      consider(x.gone_since + replace_after_);
  for (const auto& [id, since] : missing_since_)
    consider(since + replace_after_);
  for (const auto& [id, until] : maintained_until_)
    consider(until);
  return result;
}

} // namespace troupe::storage
