/// What registry and membership tell a placer, for its tests.
#pragma once

#include "cluster/membership/member_table.hpp"
#include "cluster/model/member_meta.hpp"
#include "registry/subscriptions.hpp"
#include "storage/catalog/catalog.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage::test {

inline node_id node_of(std::uint64_t n) { return node_id{uuid{1, n}}; }

inline cluster::member_news news_of(
  cluster::member_event what, std::uint64_t n,
  cluster::member_state state = cluster::member_state::alive,
  const cluster::member_meta& meta = {}) {
  auto result = cluster::member_news{what, {}, {}};
  result.about.node = {node_of(n), node_name{"n" + std::to_string(n)}, incarnation{1}};
  result.about.state = state;
  result.about.meta = encode(meta);
  return result;
}

inline cluster::member_news joined(std::uint64_t n) {
  return news_of(cluster::member_event::joined, n);
}

inline cluster::member_news died(std::uint64_t n) {
  return news_of(cluster::member_event::died, n, cluster::member_state::dead);
}

inline registry::push push_of(registry::entry_kind kind, registry::view_entry entry) {
  entry.key.kind = kind;
  auto changes = std::vector{registry::view_change{std::move(entry), false}};
  return {
    {},
    {kind, {}},
    1,
    false,
    std::make_shared<const std::vector<registry::view_change>>(std::move(changes))};
}

/// The catalog has a new value.
inline registry::push
catalog_push(const std::string& key, const std::string& value, std::uint64_t version) {
  auto entry = registry::view_entry{};
  entry.key.name = key;
  entry.written = {1, version};
  append(entry.value, as_bytes(value));
  return push_of(registry::entry_kind::config, std::move(entry));
}

/// The catalog has the names of the nodes 1 to 9.
inline registry::push names_push() {
  auto names = node_names{};
  for (auto n = std::uint64_t{1}; n <= 9; ++n)
    names.of.emplace(node_of(n), node_name{"n" + std::to_string(n)});
  return catalog_push(node_names_key, encode(names), 1);
}

/// `master` reports that the shard has all members that are wanted.
inline registry::push
master_push(const placement& x, std::uint64_t at, const member& master) {
  auto role = shard_role_entry{};
  role.shard = x.shard;
  role.at = epoch{at};
  role.replica = master.replica;
  role.node = master.node;
  role.incarnation = incarnation{1};
  role.members = x.members;
  auto entry = registry::view_entry{};
  entry.key.name = shard_name(x.shard);
  entry.owner = registry::owner_id{role.node};
  entry.value = encode(role);
  return push_of(registry::entry_kind::shard_role, std::move(entry));
}

/// The same of the first member.
inline registry::push master_push(const placement& x, std::uint64_t at = 1) {
  return master_push(x, at, x.members.front());
}

/// The voters are on these nodes.
inline founding founding_on(const std::vector<std::uint64_t>& nodes) {
  auto result = founding{};
  for (const auto n : nodes)
    result.config.members.push_back(
      {replica_id{result.config.members.size() + 1}, node_of(n), member_role::voter});
  return result;
}

} // namespace troupe::storage::test
