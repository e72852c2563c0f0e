#include "monitor/alerts/alert_rules.hpp"

#include "actors/parts/readable.hpp"
#include "storage/catalog/placement.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

std::string percent(double share) {
  return parts::readable_number(std::round(share * 100)) + " %";
}

/// Whether the shard has slaves, and none of them is recent enough to answer reads.
bool all_slaves_are_old(const shard_info& x, std::chrono::milliseconds age_max) {
  auto slave_count = 0;
  for (const auto& replica : x.replicas) {
    if (replica.is_master)
      continue;
    ++slave_count;
    if (!replica.is_missing && replica.age && *replica.age <= age_max)
      return false;
  }
  return slave_count > 0;
}

void find_in_shards(
  const cluster_info& x, const alerts_config& config, std::vector<finding>& out) {
  auto shards_behind = std::map<std::string, std::vector<std::string>>{}; // By node.
  auto absent = std::set<std::string>{};
  auto rebuilt = std::set<std::string>{};
  for (const auto& shard : x.shards) {
    const auto number = std::to_string(shard.shard);
    auto missing = std::vector<std::string>{};
    for (const auto& replica : shard.replicas) {
      if (replica.loss == replica_loss::node_down)
        missing.push_back(replica.node);
      if (replica.is_missing && replica.loss <= replica_loss::node_down)
        absent.insert(replica.node);
      if (replica.loss == replica_loss::disk_lost)
        rebuilt.insert(replica.node);
      if (replica.is_missing || replica.is_behind || replica.lag > config.lag_max) {
        // During a rebuild, the lost replica and the new one have the same node name.
        auto& numbers = shards_behind[replica.node];
        if (numbers.empty() || numbers.back() != number)
          numbers.push_back(number);
      }
    }
    const auto remedy = missing.empty() ? "'shards " + number + "' shows its replicas."
                                        : "These nodes are down or unreachable: "
                                            + short_list(missing) + ".";
    if (!shard.has_master)
      out.push_back(
        {alert_condition::shard_without_master, "shard " + number,
         fmt::format(
           "shard {} has no master: its data can neither be read nor changed; {}.",
           number, remedy_for({shard}))});
    else if (
      x.read_lag_max.count() > 0 && shard.shard != storage::catalog_shard.value()
      && all_slaves_are_old(shard, x.read_lag_max))
      out.push_back(
        {alert_condition::slaves_behind, "shard " + number,
         fmt::format(
           "no slave of shard {} is recent enough to answer reads (resp.read_lag_max), "
           "so the master answers all of them. {}",
           number, remedy)});
  }
  for (const auto& [node, shards] : shards_behind) {
    const auto* advice = ", although it runs. Look at 'shards' and at its log";
    if (absent.contains(node))
      advice = ". Start it again if it is down, or else check its network";
    else if (rebuilt.contains(node))
      advice = ", because it has lost its disk. 'shards' shows the rebuild";
    out.push_back(
      {alert_condition::replicas_missing, node,
       node + " lacks recent data of " + (shards.size() == 1 ? "shard " : "shards ")
         + short_list(shards) + advice
         + ": until it has caught up, the cluster survives fewer failures."});
  }
}

void find_errors(
  const cluster_info& x, const alerts_config& config, std::vector<finding>& out) {
  auto all = std::map<std::string, traffic_info>{};
  for (const auto& node : x.nodes)
    for (const auto& traffic : node.traffic) {
      all[traffic.service].calls += traffic.calls;
      all[traffic.service].failures += traffic.failures;
    }
  for (const auto& [service, sum] : all) {
    if (sum.calls < config.errors_calls_min)
      continue;
    const auto share = static_cast<double>(sum.failures) / static_cast<double>(sum.calls);
    if (share > config.errors_max)
      out.push_back(
        {alert_condition::error_rate, service,
         fmt::format(
           "{0} of the calls of {1} have failed within a minute. 'traffic {1}' shows the "
           "errors that a node has met.",
           percent(share), service)});
  }
}

void find_in_node(
  const node_info& x, const alerts_config& config, std::vector<finding>& out) {
  if (x.disk && x.disk->bytes > 0) {
    const auto free
      = static_cast<double>(x.disk->free_bytes) / static_cast<double>(x.disk->bytes);
    if (1 - free > config.disk_max)
      out.push_back(
        {alert_condition::disk_full, x.node,
         "the disk of " + x.node + " is " + percent(1 - free)
           + " full: " + parts::readable_bytes(static_cast<double>(x.disk->free_bytes))
           + " are free. Below limits.disk_reserve, writes that add data are refused. "
             "Delete something, or enlarge the disk."});
  }
  if (!x.unreachable_peers.empty())
    out.push_back(
      {alert_condition::peers_unreachable, x.node,
       fmt::format(
         "{} cannot reach {}, with which it shares shards. These may get no master when "
         "another node fails. Check the addresses in 'members' (--listen), and the network.",
         x.node, short_list(x.unreachable_peers))});
  for (const auto& certificate : x.certificates)
    if (certificate.left < config.certificate_left)
      out.push_back(
        {alert_condition::certificate_expires, certificate.file + " on " + x.node,
         "the certificate " + certificate.file + " on " + x.node
           + (certificate.left.count() > 0
                ? " expires in "
                    + parts::readable_seconds(
                      static_cast<double>(certificate.left.count()))
                : " has expired")
           + ". Replace the file; the node reads it again by itself."});
}

/// Nodes with the same master raise one alert.
void find_in_databases(const cluster_info& x, std::vector<finding>& out) {
  auto unused = std::map<std::string, std::vector<std::string>>{}; // By master.
  auto views = std::vector<std::vector<database_info>>{}; // Of each group, by each node.
  for (const auto& node : x.nodes) {
    auto groups = std::map<std::string, std::vector<database_info>>{};
    for (const auto& each : node.databases)
      groups[each.group].push_back(each);
    for (auto& each : groups)
      views.push_back(std::move(each.second));
  }
  for (const auto& all : views) {
    const auto master = std::ranges::find(all, "master", &database_info::state);
    if (
      master == all.end() || all.size() == 1 || unused.contains(master->server)
      || std::ranges::find(all, "slave", &database_info::state) != all.end())
      continue;
    for (const auto& each : all)
      if (each.server != master->server)
        unused[master->server].push_back(each.server + " is " + each.state);
  }
  for (const auto& [master, slaves] : unused)
    out.push_back(
      {alert_condition::slaves_behind, "database " + master,
       "no slave of the database " + master
         + " answers reads, so the master answers all of them: " + short_list(slaves)
         + ". 'sql status' shows what to do."});
}

void find_jobs(const cluster_info& x, std::vector<finding>& out) {
  auto others = std::uint64_t{0};
  for (const auto& node : x.nodes) {
    const auto& jobs = node.failing_jobs;
    others += jobs.count - std::min<std::uint64_t>(jobs.count, jobs.reasons.size());
    for (const auto& [job, why] : jobs.reasons)
      out.push_back(
        {alert_condition::job_failed, job,
         fmt::format(
           "the last run of the job {0} was not successful: {1}. 'jobs history {0}' shows "
           "its runs. The alert ends with a good run ('jobs run {0}'), or when the job "
           "is paused.",
           job, why)});
  }
  if (others > 0)
    out.push_back(
      {alert_condition::job_failed, "other jobs",
       std::to_string(others) + " more jobs have failed. 'jobs' lists them."});
}

/// Reports of the same condition by several nodes become one.
void find_troubles(const cluster_info& x, std::vector<finding>& out) {
  auto all = std::map<std::pair<alert_condition, std::string>, finding>{};
  for (const auto& node : x.nodes)
    for (const auto& each : node.troubles) {
      auto& known = all.try_emplace({each.condition, each.subject}, each).first->second;
      known.raised_as = std::max(known.raised_as, each.raised_as);
    }
  for (auto& [key, each] : all)
    out.push_back(std::move(each));
}

} // namespace

std::vector<finding> find_conditions(const cluster_info& x, const alerts_config& config) {
  auto result = std::vector<finding>{};
  find_in_shards(x, config, result);
  for (const auto& node : x.dead_nodes)
    result.push_back(
      {alert_condition::node_dead, node,
       fmt::format(
         "{0} is dead or unreachable. If it has stopped, start it again; if it runs, check its "
         "network. If it will not come back, 'drain {0}' moves its replicas to other nodes.",
         node)});
  find_troubles(x, result);
  find_errors(x, config, result);
  for (const auto& node : x.nodes)
    find_in_node(node, config, result);
  find_in_databases(x, result);
  find_jobs(x, result);
  return result;
}

} // namespace troupe::monitor
