#include "apps/shell/key_holders.hpp"

#include "storage/shards/admin.pb.h"
#include "storage/shards/shard_rows_wire.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace troupe::apps {

namespace {

/// The names of all nodes that may need the key again, whether they run or not.
expected<std::set<std::string>>
names_of_holders(admin_client& client, duration deadline) {
  const auto listed = client.ask(cluster::v1::MembersQuery{}, deadline);
  if (!listed)
    return listed.error();
  const auto plan = client.ask(storage::v1::PlanQuery{}, deadline);
  if (!plan)
    return plan.error();
  const auto shards = client.ask(storage::v1::ShardsQuery{}, deadline);
  if (!shards)
    return shards.error();
  auto result = std::set<std::string>{};
  for (const auto& row : listed->members())
    if (std::ranges::count(plan->retired(), row.id()) == 0)
      result.insert(row.name());
  // Membership forgets a node that is down when all others restart.
  for (const auto& shard : shards->shards())
    for (const auto& replica : shard.replicas())
      if (replica.state() == "unknown")
        result.insert(storage::plain_node_name(replica));
  return result;
}

} // namespace

expected<key_holders>
find_key_holders(admin_client& client, const members& all, duration deadline) {
  auto names = names_of_holders(client, deadline);
  if (!names)
    return names.error();
  auto result = key_holders{};
  auto silent = std::vector<std::pair<cluster::v1::MemberRow, error>>{};
  for (const auto& row : all.rows()) {
    if (row.state() == "dead")
      continue;
    auto reply = all.ask(row, v1::KeyUsersQuery{});
    if (!reply) {
      silent.emplace_back(row, reply.error());
      continue;
    }
    result.running.push_back({row, std::move(*reply)});
    names->erase(row.name());
  }
  // A node that was replaced a moment ago still counts as alive. Its successor has its address.
  for (const auto& each : silent)
    if (std::ranges::none_of(result.running, [&](const key_holders::running_node& x) {
          return x.row.name() == each.first.name() && x.row.link() == each.first.link();
        }))
      return each.second;
  result.absent = {names->begin(), names->end()};
  std::ranges::sort(result.absent, parts::natural_less);
  return result;
}

} // namespace troupe::apps
