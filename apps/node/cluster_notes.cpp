#include "apps/node/cluster_notes.hpp"

#include "actors/parts/readable.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/shards/admin.pb.h"

#include <algorithm>

namespace troupe::apps {

namespace {

using parts::tone;
using storage::v1::ReplicaRow;
using storage::v1::ShardRow;

std::string with_commas(const std::vector<std::string>& words) {
  auto result = std::string{};
  for (const auto& word : words)
    result += (result.empty() ? "" : ", ") + word;
  return result;
}

bool is_missing_voter(const ReplicaRow& x) { return x.voter() && x.state() != "alive"; }

bool lacks_majority(const ShardRow& x) {
  const auto voters = std::ranges::count_if(x.replicas(), &ReplicaRow::voter);
  return 2 * std::ranges::count_if(x.replicas(), is_missing_voter) >= voters;
}

/// The nodes whose absence keeps shards from electing a master.
std::vector<std::string> missing_nodes(const storage::v1::ShardsQuery::Reply& x) {
  auto result = std::vector<std::string>{};
  for (const auto& shard : x.shards())
    if (!shard.has_master() && lacks_majority(shard))
      for (const auto& replica : shard.replicas())
        if (is_missing_voter(replica) && std::ranges::count(result, replica.node()) == 0)
          result.push_back(replica.node());
  std::ranges::sort(result, parts::natural_less);
  return result;
}

std::string remedy_for(const std::vector<std::string>& missing) {
  if (missing.empty())
    return "an election takes a few seconds; if this stays, look at the replicas with "
           "'shards'";
  return "a master needs a majority of the replicas: start " + with_commas(missing)
         + " again with the same data, or repair the network";
}

std::string keys_problem(const std::vector<std::string>& shards) {
  return (shards.size() == 1 ? "shard " + shards.front() + " has no master: its"
                             : "shards " + with_commas(shards) + " have no master: their")
         + " keys cannot be read or written";
}

/// Says what does not work because shards have no master, and then what to do.
std::vector<std::string> problems_of(const storage::v1::ShardsQuery::Reply& x) {
  auto result = std::vector<std::string>{};
  auto shards = std::vector<std::string>{};
  for (const auto& shard : x.shards()) {
    if (shard.has_master())
      continue;
    if (shard_id{shard.shard()} == storage::catalog_shard)
      result.emplace_back(
        "the catalog has no master: settings and rules cannot be changed, and dead nodes "
        "are not replaced");
    else
      shards.push_back(std::to_string(shard.shard()));
  }
  if (!shards.empty())
    result.push_back(keys_problem(shards));
  if (!result.empty())
    result.push_back(remedy_for(missing_nodes(x)));
  return result;
}

void add_notes(const storage::v1::ShardsQuery::Reply& x, parts::text_table& out) {
  for (const auto& problem : problems_of(x))
    out.rows.push_back({{"problem"}, {problem, tone::bad}});
  for (const auto& move : x.moving())
    out.rows.push_back(
      {{"moving"},
       {"shard " + std::to_string(move.shard()) + " to " + move.to() + ", because "
        + move.why()}});
  if (!x.waiting().empty())
    out.rows.push_back({{"waiting"}, {x.waiting(), tone::warning}});
  for (const auto& obstacle : x.obstacles())
    out.rows.push_back({{"waiting"}, {obstacle, tone::warning}});
}

void add_notes(const storage::v1::SlotMoves& x, parts::text_table& out) {
  if (x.moves().empty())
    return;
  // A rebalance can have hundreds of moves, so only the first one is shown.
  const auto& next = x.moves(0);
  const auto more = x.moves_size() - 1;
  out.rows.push_back(
    {{"moving"},
     {"slots " + std::to_string(next.first()) + "-" + std::to_string(next.last())
      + " from shard " + std::to_string(next.from()) + " to shard "
      + std::to_string(next.to())
      + (more == 0 ? "" : ", and " + std::to_string(more) + " more; see 'slots moves'")}});
  if (!x.trouble().empty())
    out.rows.push_back(
      {{"waiting"},
       {"the last attempt to move slots has failed: " + x.trouble(), tone::warning}});
}

/// Adds the field `problems` to a JSON object that has other fields.
void add_problems(const std::vector<std::string>& problems, std::string& json) {
  auto list = std::string{};
  for (const auto& x : problems)
    list += (list.empty() ? "" : ",") + parts::json_text(x);
  json.insert(json.rfind('}'), R"(,"problems":[)" + list + "]");
}

bool catalog_has_master(const storage::v1::ShardsQuery::Reply& x) {
  return std::ranges::any_of(x.shards(), [](const auto& shard) {
    return shard_id{shard.shard()} == storage::catalog_shard && shard.has_master();
  });
}

void show_with_slot_moves(
  const parts::asked& in, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  using storage::v1::SlotMovesQuery;
  in.ask(SlotMovesQuery{}, [=](const expected<SlotMovesQuery::Reply>& x) mutable {
    if (x)
      add_notes(x->left(), result.text);
    done(std::move(result));
  });
}

} // namespace

void show_with_cluster(
  const parts::asked& in, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  using storage::v1::ShardsQuery;
  in.ask(ShardsQuery{}, [=](const expected<ShardsQuery::Reply>& x) mutable {
    // This node has not joined yet, or the asker is an app and may not see the shards.
    if (!x)
      return done(std::move(result));
    add_notes(*x, result.text);
    add_problems(problems_of(*x), result.json);
    // Without a master, reading the catalog would only delay the answer.
    if (catalog_has_master(*x))
      show_with_slot_moves(in, std::move(result), done);
    else
      done(std::move(result));
  });
}

} // namespace troupe::apps
