// What has begun, and what people read about moves. Part of `placement_plan.hpp`.
#include "storage/catalog/placement_plan.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::storage {

namespace {

/// Why a move has begun, as far as it can still be seen.
std::string
reason_of(const plan_input& in, const planned_shard& x, const replica_move& move) {
  const auto& leaving = move.leaving;
  const auto found = leaving ? in.nodes.find(leaving->node) : in.nodes.end();
  if (found == in.nodes.end())
    return "it has too few replicas";
  const auto& node = found->second;
  // Only a damaged replica is replaced on its own node, which then reports the damage no more.
  if (x.damaged.contains(leaving->replica) || leaving->node == move.joining.node)
    return "the files on " + node.name.value() + " are damaged";
  const auto& verdict = x.wanted.shard == catalog_shard ? node.catalog : node.data;
  return verdict.use == node_use::empties ? verdict.why : "the nodes are balanced";
}

std::string list_of(const std::vector<shard_id>& shards) {
  auto result = std::string{shards.size() == 1 ? "shard " : "shards "};
  for (auto i = std::size_t{0}; i < shards.size(); ++i) {
    if (i > 0)
      result += i + 1 == shards.size() ? " and " : ", ";
    result += to_string(shards[i]);
  }
  return result;
}

} // namespace

std::vector<replica_move> moves_under_way(const plan_input& in) {
  auto result = std::vector<replica_move>{};
  for (const auto& [shard, x] : in.shards) {
    if (!x.master || x.master->members.empty() || is_settled(x))
      continue;
    // The newest replica is the one that joins: a shard changes one at a time.
    auto move = replica_move{shard, {}, x.wanted.members.back(), {}};
    for (const auto& present : x.master->members)
      if (std::ranges::count(x.wanted.members, present.replica, &member::replica) == 0)
        move.leaving = present;
    // The move was cancelled. Nothing is copied; the master only removes the new replica.
    if (
      move.leaving && move.leaving->role == member_role::learner
      && std::ranges::count(x.master->members, move.joining) > 0)
      continue;
    move.why = reason_of(in, x, move);
    result.push_back(std::move(move));
  }
  return result;
}

std::string describe(const replica_move& x, const plan_input& in) {
  const auto name = [&](const member& of) { return in.nodes.at(of.node).name.value(); };
  const auto to = name(x.joining);
  const auto from = x.leaving ? name(*x.leaving) : std::string{};
  return "shard " + to_string(x.shard) + ": a replica "
         + (from.empty() || from == to ? "is made on " : "moves from " + from + " to ")
         + to + ", because " + x.why;
}

std::string to_string(const obstacle& x) { return list_of(x.shards) + ": " + x.why; }

} // namespace troupe::storage
