#include "monitor/alerts/shard_info.hpp"

#include "actors/parts/readable.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

constexpr auto last_resort
  = "the last resort is 'troupe backup --data-dir' with the directories that remain, and a "
    "restore into a new cluster: see docs/operate/cluster.md#the-last-resort";

using node_set = std::set<std::string>;

std::string names_in(const node_set& all) {
  auto sorted = std::vector<std::string>{all.begin(), all.end()};
  std::ranges::sort(sorted, parts::natural_less);
  return short_list(sorted);
}

/// The voters that shards without a majority lack.
struct missing_voters {
  node_set to_start; ///< That would give a shard its majority back.
  node_set without_disk;
  node_set damaged;
  bool is_lost = false; ///< For a shard, starting nodes is not enough.

  void add(const shard_info& x) {
    auto by_loss = std::map<replica_loss, node_set>{};
    auto voters = std::size_t{0};
    for (const auto& replica : x.replicas)
      if (replica.is_voter) {
        ++voters;
        by_loss[replica.loss].insert(replica.node);
      }
    if (2 * by_loss[replica_loss::none].size() > voters)
      return;
    auto& lost = by_loss[replica_loss::disk_lost];
    auto& broken = by_loss[replica_loss::damaged];
    if (voters > 0 && 2 * (lost.size() + broken.size()) >= voters) {
      is_lost = true;
      without_disk.merge(lost);
      damaged.merge(broken);
    } else {
      to_start.merge(by_loss[replica_loss::node_down]);
      to_start.merge(by_loss[replica_loss::node_silent]);
    }
  }

  [[nodiscard]] std::string losses() const {
    auto result = std::string{};
    if (!without_disk.empty())
      result = "the data of " + names_in(without_disk) + " is gone";
    if (!damaged.empty())
      result += fmt::format(
        "{}the files on {} are damaged", result.empty() ? "" : ", and ",
        names_in(damaged));
    return result;
  }
};

std::string
sentence_about(const std::string& node, replica_loss loss, const std::string& shards) {
  if (loss == replica_loss::damaged)
    return fmt::format(
      "the files of {} on {} are damaged; 'shards' says why", shards, node);
  if (loss == replica_loss::disk_lost)
    return fmt::format(
      "{} has lost its disk, and has no new replica of {} yet", node, shards);
  return fmt::format(
    "{} is down or unreachable, so a replica of {} is missing; start it again, or repair the "
    "network",
    node, shards);
}

} // namespace

std::string short_list(const std::vector<std::string>& all) {
  constexpr auto shown_max = std::size_t{8};
  auto result = std::string{};
  for (std::size_t i = 0; i < all.size() && i < shown_max; ++i)
    result += (i > 0 ? ", " : "") + all[i];
  if (all.size() > shown_max)
    result += " and " + std::to_string(all.size() - shown_max) + " more";
  return result;
}

std::string remedy_for(const std::vector<shard_info>& shards) {
  auto missing = missing_voters{};
  for (const auto& x : shards)
    if (!x.has_master)
      missing.add(x);
  if (!missing.is_lost && missing.to_start.empty())
    return "an election takes a few seconds; if this stays, look at the replicas with "
           "'shards'";
  auto result = std::string{"a master needs a majority of the replicas"};
  if (!missing.to_start.empty())
    result += fmt::format(
      ": start {} again with the same data, or repair the network",
      names_in(missing.to_start));
  if (missing.is_lost)
    return fmt::format("{}; but {}, so {}", result, missing.losses(), last_resort);
  return fmt::format("{}. If their data is lost, {}", result, last_resort);
}

std::vector<std::string> missing_replicas(const std::vector<shard_info>& shards) {
  auto numbers
    = std::map<std::pair<std::string, replica_loss>, std::vector<std::string>>{};
  for (const auto& x : shards)
    for (const auto& replica : x.replicas)
      if (x.has_master && replica.loss > replica_loss::node_silent)
        numbers[{replica.node, replica.loss}].push_back(std::to_string(x.shard));
  auto result = std::vector<std::string>{};
  for (const auto& [of, all] : numbers)
    result.push_back(sentence_about(
      of.first, of.second, (all.size() == 1 ? "shard " : "shards ") + short_list(all)));
  return result;
}

void replica_progress::mark(std::vector<shard_info>& shards) {
  const auto before = std::exchange(goals_, {});
  for (auto& x : shards) {
    const auto master = std::ranges::find_if(x.replicas, &replica_info::is_master);
    if (master == x.replicas.end())
      continue;
    for (auto& replica : x.replicas) {
      if (replica.is_missing || replica.is_master)
        continue;
      const auto place = std::pair{x.shard, replica.node};
      const auto goal = before.find(place);
      replica.is_behind = goal != before.end() && replica.committed < goal->second;
      goals_[place] = replica.is_behind ? goal->second : master->committed;
    }
  }
}

} // namespace troupe::monitor
