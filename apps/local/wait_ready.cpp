#include "apps/local/wait_ready.hpp"

#include "actors/base/config.hpp"
#include "actors/os/process.hpp"
#include "apps/base/connection.hpp"
#include "apps/local/log_excerpt.hpp"
#include "router/actors/types/admin.pb.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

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

using namespace std::chrono_literals;

constexpr auto ask_deadline = 1s;
constexpr auto shards_deadline = 3s; // The node asks other nodes before it answers.
constexpr auto ready_pause = 50ms;

std::string indented(const std::vector<std::string>& lines) {
  auto result = std::string{};
  for (const auto& line : lines)
    result += "\n  " + line;
  return result;
}

/// The last lines that the node has logged since it was started.
std::string end_of_log(const started_node& x) {
  const auto lines = excerpt_of(x.node.log_file, x.log_offset).last;
  return "; the end of " + x.node.log_file + ":"
         + (lines.empty() ? " (it wrote nothing)" : indented(lines));
}

error find_ended(const std::vector<started_node>& started) {
  for (const auto& x : started)
    if (const auto how = actors::how_ended(x.process))
      return fail(
        ec::wrong_state, x.node.name + " " + *how + " before the cluster was ready"
                           + end_of_log(x)
                           + "\nThe other nodes go on; 'down' ends them.");
  return {};
}

/// Asks `node` for its status and its view of the others. Connects each time, because the
/// node may have restarted.
node_view ask(connection& client, const local_node& node) {
  auto result = node_view{node.name, std::nullopt};
  if (client.connect(to_string(node.link), ask_deadline))
    return result; // The node is not running yet; `missing_in` reports that.
  auto status = client.ask(v1::StatusQuery{}, ask_deadline);
  auto members = client.ask(cluster::v1::MembersQuery{}, ask_deadline);
  if (status && members) {
    result.status = std::move(*status);
    result.members = std::move(*members);
  }
  return result;
}

/// A node whose program is refused is ready for a moment, but never passes this.
error unchecked_types(connection& client, const std::vector<local_node>& nodes) {
  for (const auto& node : nodes) {
    auto why = client.connect(to_string(node.link), ask_deadline);
    if (!why) {
      const auto x = client.ask(router::v1::UncheckedTypesQuery{}, ask_deadline);
      if (x && !x->services().empty())
        return fail(
          ec::wrong_state,
          node.name + " has not checked the stored types of " + x->services(0),
          node.name);
      if (x || x.error() == ec::not_found) // Earlier releases do not know the request.
        continue;
      why = x.error();
    }
    return fail(ec::wrong_state, node.name + ": " + sentence_of(why), node.name);
  }
  return {};
}

/// Returns what is missing, or none. Fails with ec::foreign_cluster when the nodes belong
/// to two clusters. Stops asking at the first node that knows no cluster yet.
error look(
  connection& client, const std::vector<local_node>& nodes, std::uint32_t shard_count) {
  auto views = std::vector<node_view>{};
  for (const auto& node : nodes) {
    views.push_back(ask(client, node));
    if (const auto& status = views.back().status; !status || !status->has_cluster_id())
      break;
  }
  if (auto foreign = foreign_among(views))
    return foreign;
  if (auto missing = missing_among(views))
    return missing;
  const auto shards = client.ask(storage::v1::ShardsQuery{}, shards_deadline);
  if (auto missing = shards ? missing_in_shards(*shards, shard_count) : shards.error())
    return missing;
  return unchecked_types(client, nodes);
}

/// The warnings in the logs of all nodes. For nodes that were started now, those since
/// the start; for others, those near the end of the log.
std::string warnings_of(
  const std::vector<local_node>& nodes, const std::vector<started_node>& started) {
  auto result = std::string{};
  for (const auto& node : nodes) {
    const auto ours = std::ranges::find(
      started, node.log_file, [](const auto& x) { return x.node.log_file; });
    const auto excerpt = ours == started.end()
                           ? excerpt_of_end(node.log_file)
                           : excerpt_of(node.log_file, ours->log_offset);
    if (const auto warnings = warnings_in(excerpt); !warnings.empty())
      result += "\n" + node.name + " warned:" + indented(warnings);
  }
  return result;
}

error too_late(
  const error& missing, const std::vector<local_node>& nodes,
  const std::vector<started_node>& started, duration timeout) {
  const auto culprit = std::ranges::find(
    started, subject_of(missing),
    [](const auto& x) -> const auto& { return x.node.name; });
  return fail(
    ec::deadline_exceeded,
    "after " + to_text(timeout) + " " + sentence_of(missing)
      + (culprit == started.end() ? "" : end_of_log(*culprit))
      + warnings_of(nodes, started)
      + "\nThe nodes keep running; 'up' again waits for longer, 'down' ends them.");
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

error wait_ready(
  const std::vector<local_node>& nodes, const std::vector<started_node>& started,
  std::uint32_t shard_count, duration timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto client = connection{reach::one_node};
  for (;;) {
    auto missing = look(client, nodes, shard_count);
    if (!missing || missing == ec::foreign_cluster)
      return missing;
    if (auto failure = find_ended(started))
      return failure;
    if (std::chrono::steady_clock::now() >= deadline)
      return too_late(missing, nodes, started, timeout);
    std::this_thread::sleep_for(ready_pause);
  }
}

} // namespace troupe::apps
