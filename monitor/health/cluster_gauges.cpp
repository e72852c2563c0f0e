#include "monitor/health/cluster_gauges.hpp"

#include "monitor/alerts/alert_rules.hpp"

#include <algorithm>
#include <set>

namespace troupe::monitor {

void cluster_gauges::show(
  const char* name, const char* help, const char* label, const values& all) {
  auto next = std::vector<std::shared_ptr<gauge>>{};
  for (const auto& [of, value] : all) {
    next.push_back(registry_->own_gauge(name, help, {{label, of}}));
    next.back()->set(value);
  }
  shown_[name] = std::move(next);
}

void cluster_gauges::member(const cluster::member_news& x) {
  using cluster::member_event;
  using cluster::member_state;
  if (x.what == member_event::outlived || x.what == member_event::cloned)
    return; // It is another process.
  if (x.what == member_event::reclaimed)
    members_.erase(x.about.node.id);
  else
    members_[x.about.node.id] = {x.about.node.name, x.about.state};
  auto present_names = std::set<node_name>{};
  for (const auto& [id, each] : members_)
    if (present(each.second))
      present_names.insert(each.first);
  auto counts = values{};
  for (const auto state :
       {member_state::alive, member_state::suspect, member_state::dead,
        member_state::left})
    counts[std::string{to_string(state)}] = 0;
  for (const auto& [id, each] : members_)
    if (present(each.second) || !present_names.contains(each.first))
      ++counts[std::string{to_string(each.second)}];
  show("troupe_cluster_members", "Members, as this node sees them.", "state", counts);
}

void cluster_gauges::shards(const router::data_map& x) {
  const auto is_present = [&](const node_id& id) {
    const auto found = x.nodes().find(id);
    return found != x.nodes().end() && found->second.present;
  };
  auto without_master = 0;
  auto all = values{};
  auto alive = values{};
  for (const auto& [shard, route] : x.shards()) {
    without_master += route.master ? 0 : 1;
    all[to_string(shard)] = static_cast<double>(route.replicas.size());
    alive[to_string(shard)]
      = static_cast<double>(std::ranges::count_if(route.replicas, is_present));
  }
  // A node that starts during an outage may know of no shard, but there is a catalog.
  without_master += x.find(storage::catalog_shard) == nullptr ? 1 : 0;
  registry_
    ->make_gauge(
      "troupe_storage_shards_without_master",
      "Shards of which this node knows no master, including the catalog.")
    .set(without_master);
  show("troupe_storage_replicas", "Replicas of the shard.", "shard", all);
  show(
    "troupe_storage_replicas_alive", "Replicas of the shard on nodes that are not gone.",
    "shard", alive);
}

void cluster_gauges::replicas(const std::vector<storage::replica_status>& all) {
  auto lags = values{};
  for (const auto& x : all) {
    auto last = x.end;
    for (const auto& peer : x.peers)
      last = std::min(last, peer.durable);
    if (!x.peers.empty())
      lags[to_string(x.shard)] = static_cast<double>(x.end.value() - last.value());
  }
  show(
    "troupe_storage_lag_records",
    "Records that the last replica of the shard lacks. Only its master has the series.",
    "shard", lags);
}

void cluster_gauges::shard_bytes(const std::map<shard_id, std::uint64_t>& all) {
  auto sizes = values{};
  for (const auto& [shard, bytes] : all)
    sizes[to_string(shard)] = static_cast<double>(bytes);
  show(
    "troupe_storage_shard_bytes",
    "Size of the files of this node's database of the shard.", "shard", sizes);
}

void cluster_gauges::certificates(const std::map<std::string, std::int64_t>& ends) {
  auto times = values{};
  for (const auto& [file, end] : ends)
    times[file] = static_cast<double>(end);
  show(
    certificate_end_metric,
    "When a file of tls.certificates or front.certificates expires, since 1970.", "file",
    times);
}

} // namespace troupe::monitor
