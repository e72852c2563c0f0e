#include "apps/local/readiness.hpp"

#include <algorithm>

namespace troupe::apps {

namespace {

error missing(const std::string& node, const std::string& what) {
  return fail(ec::wrong_state, node + " " + what, node);
}

bool lists_alive(
  const cluster::v1::MembersQuery::Reply& x, const v1::StatusQuery::Reply& wanted) {
  return std::ranges::any_of(x.members(), [&wanted](const auto& row) {
    return row.id() == wanted.id() && row.incarnation() == wanted.incarnation()
           && row.state() == "alive";
  });
}

/// Whether the expected node has answered and knows its cluster.
bool knows_cluster(const node_view& x) {
  return x.status && x.status->name() == x.name && x.status->has_cluster_id();
}

} // namespace

error missing_in(const node_view& x) {
  if (!x.status)
    return missing(x.name, "does not answer");
  if (x.status->name() != x.name)
    return missing(x.name, "is not there: on its port answers " + x.status->name());
  if (x.status->phase() != "ready")
    return missing(x.name, "is " + x.status->phase());
  return {};
}

error missing_in_shards(
  const storage::v1::ShardsQuery::Reply& x, std::uint32_t shard_count) {
  if (!x.waiting().empty())
    return fail(ec::wrong_state, x.waiting());
  for (const auto& row : x.shards()) // Some may have been added.
    shard_count = std::max(shard_count, row.shard());
  for (std::uint32_t i = 0; i <= shard_count; ++i) {
    const auto found = std::ranges::find(x.shards(), i, &storage::v1::ShardRow::shard);
    if (found == x.shards().end() || !found->has_master())
      return fail(ec::wrong_state, "shard " + std::to_string(i) + " has no master");
  }
  return {};
}

error foreign_among(const std::vector<node_view>& nodes) {
  const auto first = std::ranges::find_if(nodes, knows_cluster);
  for (const auto& x : nodes)
    if (knows_cluster(x) && x.status->cluster_id() != first->status->cluster_id())
      return fail(
        ec::foreign_cluster,
        first->name + " is in cluster " + first->status->cluster_id() + ", but " + x.name
          + " is in " + x.status->cluster_id()
          + "; two clusters cannot merge: end the nodes with 'down', then move away the "
            "data directory of the one that does not belong here",
        x.name);
  return {};
}

error missing_among(const std::vector<node_view>& nodes) {
  for (const auto& x : nodes)
    if (auto failure = missing_in(x))
      return failure;
  for (const auto& x : nodes)
    for (const auto& other : nodes)
      if (!lists_alive(x.members, *other.status))
        return missing(x.name, "does not see " + other.name + " alive");
  return {};
}

} // namespace troupe::apps
