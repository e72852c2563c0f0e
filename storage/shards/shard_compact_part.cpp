// The command `shard compact`: orders all nodes to free the space of deleted and overwritten rows.
#include "actors/parts/view.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/model/shard_actions.hpp"
#include "storage/shards/admin.pb.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

constexpr auto compact_usage = "shard compact [SHARD]";

void compact_own(
  const parts::rpc_context& in, const v1::CompactOwnShards& x,
  const parts::answer<v1::CompactOwnShards>& to) {
  auto reply = v1::CompactOwnShards::Reply{};
  if (auto* room = in.get<disk_room*>())
    for (const auto shard : room->order_compaction(
           x.has_shard() ? std::optional{shard_id{x.shard()}} : std::nullopt))
      reply.add_shards(shard.value());
  to(std::move(reply));
}

void compact_all(
  const parts::rpc_context& in, const v1::CompactShards& x,
  const parts::answer<v1::CompactShards>& to) {
  auto own = v1::CompactOwnShards{};
  if (x.has_shard())
    own.set_shard(x.shard());
  const auto nodes = std::make_shared<std::map<std::string, v1::CompactShards::Node>>();
  const auto take
    = [nodes](const std::string& node, const expected<v1::CompactOwnShards::Reply>& y) {
        if (y && y->shards().empty())
          return;
        auto& row = (*nodes)[node];
        row.set_node(node);
        if (y)
          *row.mutable_shards() = y->shards();
        else
          row.set_why(sentence_of(y.error()));
      };
  const auto answer = [nodes, x, to](const error& why) {
    if (why)
      return to.fail(why);
    if (nodes->empty() && x.has_shard())
      return to.fail(fail(ec::not_found, fmt::format("no shard {}", x.shard())));
    auto reply = v1::CompactShards::Reply{};
    for (auto& [name, row] : *nodes)
      *reply.add_nodes() = std::move(row);
    to(std::move(reply));
  };
  cluster::ask_all<v1::CompactOwnShards>(in, own, in.deadline / 2, take, answer);
}

expected<v1::CompactShards> ask_compaction(const parts::invocation& call) {
  if (call.arguments.size() > 2)
    return fail(ec::invalid_argument, fmt::format("write '{}'", compact_usage));
  auto result = v1::CompactShards{};
  if (call.arguments.size() > 1) {
    const auto shard = shard_number(call.arguments[1]);
    if (!shard)
      return shard.error();
    result.set_shard(*shard);
  }
  return result;
}

parts::shown
view_compaction(const v1::CompactShards::Reply& x, const parts::invocation&) {
  auto text = parts::text_table{{{"NODE"}, {"COMPACTS SHARDS"}}, {}, "no shards"};
  for (const auto& row : x.nodes())
    text.rows.push_back(
      {{row.node()},
       row.why().empty()
         ? parts::table_cell{fmt::format("{}", fmt::join(row.shards(), ", "))}
         : parts::table_cell{row.why(), parts::tone::warning}});
  return {parts::to_json_array(x.nodes()), std::move(text)};
}

} // namespace

shard_action compact_action() {
  return {"compact", compact_usage, parts::showing(ask_compaction, view_compaction)};
}

std::vector<parts::rpc> compact_rpcs() {
  return {
    parts::answering(compact_all), parts::among_nodes(parts::answering(compact_own))};
}

} // namespace troupe::storage
