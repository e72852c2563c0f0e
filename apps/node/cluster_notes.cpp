#include "apps/node/cluster_notes.hpp"

#include "actors/base/text.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/part.hpp"
#include "monitor/alerts/alerts.pb.h"
#include "monitor/alerts/alerts_wire.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/shards/admin.pb.h"

#include <algorithm>

namespace troupe::apps {

namespace {

using alerts::v1::AlertsQuery;
using parts::tone;

// For reading the alerts in the catalog.
constexpr auto alerts_timeout_ms = 2'000U;

std::string keys_problem(const std::vector<std::string>& shards) {
  return (shards.size() == 1 ? "shard " + shards.front() + " has no master: its"
                             : "shards " + join(shards, ", ") + " have no master: their")
         + " keys cannot be read or written";
}

/// Says what does not work because shards have no master, what to do about it, and which
/// replicas the other shards miss.
std::vector<std::string> problems_of(const storage::v1::ShardsQuery::Reply& x) {
  auto result = std::vector<std::string>{};
  auto shards = std::vector<std::string>{};
  auto info = std::vector<monitor::shard_info>{};
  for (const auto& shard : x.shards()) {
    info.push_back(monitor::info_of(shard));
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
    result.push_back(monitor::remedy_for(info));
  for (auto& text : monitor::missing_replicas(info))
    result.push_back(std::move(text));
  return result;
}

/// Adds the troubles of this node, which may be too new for an alert, and the other alerts.
void add_alerts(
  const std::vector<parts::alert>& troubles, const AlertsQuery::Reply& x,
  bool lacks_master, std::vector<std::string>& out) {
  for (const auto& each : troubles)
    out.push_back(each.text);
  for (const auto& row : x.alerts()) {
    const auto is_told
      = (lacks_master && row.condition() == "shard_without_master")
        || std::ranges::any_of(troubles, [&](const parts::alert& each) {
             return each.condition == row.condition() && each.subject == row.subject();
           });
    if (!is_told)
      out.push_back("alert " + row.id() + ": " + row.text());
  }
}

void add_notes(const storage::v1::ShardsQuery::Reply& x, parts::text_table& out) {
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

/// Adds rows, and the field `problems` to a JSON object that has other fields.
void add_problems(const std::vector<std::string>& problems, parts::shown& out) {
  for (const auto& x : problems)
    out.text.rows.push_back({{"problem"}, {x, tone::bad}});
  out.json.insert(out.json.rfind('}'), R"(,"problems":)" + parts::json_array(problems));
}

bool catalog_has_master(const storage::v1::ShardsQuery::Reply& x) {
  return std::ranges::any_of(x.shards(), [](const auto& shard) {
    return shard_id{shard.shard()} == storage::catalog_shard && shard.has_master();
  });
}

void show_with_slot_moves(
  const parts::rpc_context& in, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  using storage::v1::SlotMovesQuery;
  in.ask(SlotMovesQuery{}, [=](const expected<SlotMovesQuery::Reply>& x) mutable {
    if (x)
      add_notes(x->left(), result.text);
    done(std::move(result));
  });
}

void show_with_alerts(
  const parts::rpc_context& in, const storage::v1::ShardsQuery::Reply& shards,
  parts::shown result, const parts::receiver<parts::shown>& done) {
  // Without a master, reading the catalog would only delay the answer.
  const auto can_read = catalog_has_master(shards);
  auto query = AlertsQuery{};
  query.set_patience_ms(can_read ? alerts_timeout_ms : 0);
  in.ask(query, [=](const expected<AlertsQuery::Reply>& x) mutable {
    auto problems = problems_of(shards);
    add_alerts(
      parts::alerts_of(*in.node->locator)->list(), x ? *x : AlertsQuery::Reply{},
      !std::ranges::all_of(shards.shards(), &storage::v1::ShardRow::has_master),
      problems);
    add_problems(problems, result);
    add_notes(shards, result.text);
    if (can_read)
      show_with_slot_moves(in, std::move(result), done);
    else
      done(std::move(result));
  });
}

} // namespace

void show_with_cluster(
  const parts::rpc_context& in, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  using storage::v1::ShardsQuery;
  in.ask(ShardsQuery{}, [=](const expected<ShardsQuery::Reply>& x) mutable {
    if (x)
      return show_with_alerts(in, *x, std::move(result), done);
    // This node has not joined yet, or else the asker is an app and may not see the cluster.
    auto problems = std::vector<std::string>{};
    if (x.error() == ec::wrong_state)
      add_alerts(parts::alerts_of(*in.node->locator)->list(), {}, false, problems);
    if (!problems.empty())
      add_problems(problems, result);
    done(std::move(result));
  });
}

} // namespace troupe::apps
