#include "cluster/membership/admin.pb.h"
#include "router/sql/keeper/action.hpp"
#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/moves/move.hpp"
#include "router/sql/moves/mover.hpp"
#include "router/sql/moves/moves.pb.h"
#include "router/sql/moves/requests.hpp"
#include "router/sql/moves/servers.hpp"
#include "router/sql/port/parts.hpp"

#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

void prepare_moves(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no database servers.
    return;
  add_duty(*in.locator, watch_archives);
  add_duty(*in.locator, [config = in.config_of<move_config>()](sql::world& world) {
    mover{world, config, transfers(world, config, open_channel)}.run();
  });
}

/// `handler` returns the text of the reply.
template <class Query>
parts::rpc move_rpc(std::string (*handler)(move_requests&, const Query&)) {
  return parts::answering<Query>(
    [handler](const parts::rpc_context& in, const Query& x, const auto& to) {
      const auto config = in.node->config_of<move_config>();
      answer_in_task(in, x, to, [=](sql::world& world, const Query& y) {
        auto requests = move_requests{world, transfers(world, config, open_channel)};
        auto reply = typename Query::Reply{};
        reply.set_text(handler(requests, y));
        return reply;
      });
    });
}

std::string answer_move(move_requests& in, const v1::MoveSqlSchema& x) {
  in.dead_nodes.assign(x.dead_nodes().begin(), x.dead_nodes().end());
  return in.move(x.schema(), x.group());
}

std::string answer_rebalance(move_requests& in, const v1::RebalanceSqlSlots& x) {
  in.dead_nodes.assign(x.dead_nodes().begin(), x.dead_nodes().end());
  return in.rebalance(x.database(), {x.groups().begin(), x.groups().end()});
}

std::string answer_cancel(move_requests& in, const v1::CancelSqlMoves& x) {
  return in.cancel(x.database());
}

v1::SqlMovesQuery::Reply list_moves(sql::world& world, const v1::SqlMovesQuery&) {
  auto result = v1::SqlMovesQuery::Reply{};
  for (const auto& x : all_moves(world)) {
    const auto gives_up
      = (x.is_cancelled || x.is_refused) && x.now_in < schema_move::phase::cleaning;
    auto& row = *result.add_moves();
    row.set_schema(x.schema);
    row.set_from(x.from);
    row.set_to(x.to);
    row.set_phase(std::string{gives_up ? "cancelling" : to_string(x.now_in)});
    row.set_rows(x.rows);
    row.set_bytes(x.bytes);
    row.set_behind_bytes(x.behind_bytes);
    row.set_attempts(x.attempts);
    row.set_pause_seconds(to_seconds(x.pause));
    row.set_failure(x.failure);
    if (x.now_in == schema_move::phase::done)
      row.set_old_tables(x.archive());
  }
  return result;
}

// -- actions of the shell command `sql`

using move_receiver = parts::receiver<parts::shown>;

constexpr auto move_groups_flag = std::string_view{"--groups"};

template <class Query>
void ask_with_dead_nodes(
  const parts::rpc_context& in, const Query& x, const move_receiver& to) {
  using cluster::v1::MembersQuery;
  in.ask(MembersQuery{}, [in, x, to](const expected<MembersQuery::Reply>& reply) {
    if (!reply)
      return to(reply.error());
    auto query = x;
    for (const auto& member : reply->members())
      if (member.state() == "dead")
        query.add_dead_nodes(member.name());
    in.ask(query, [to](const expected<typename Query::Reply>& y) {
      return y ? to(shown_text(y->text())) : to(y.error());
    });
  });
}

error run_move(
  const parts::rpc_context& in, const parts::invocation& x, const move_receiver& to) {
  if (x.arguments.size() != 3)
    return fail(ec::invalid_argument, "use 'sql move DATABASE GROUP'");
  auto query = v1::MoveSqlSchema{};
  query.set_schema(x.arguments[1]);
  query.set_group(x.arguments[2]);
  ask_with_dead_nodes(in, query, to);
  return {};
}

error run_rebalance(
  const parts::rpc_context& in, const parts::invocation& x, const move_receiver& to) {
  const auto groups = names_in(x.value_of(move_groups_flag));
  if (x.arguments.size() != 2 || (x.has_flag(move_groups_flag) && groups.empty()))
    return fail(ec::invalid_argument, "use 'sql rebalance DATABASE [--groups G1,G2]'");
  auto query = v1::RebalanceSqlSlots{};
  query.set_database(x.arguments[1]);
  query.mutable_groups()->Assign(groups.begin(), groups.end());
  ask_with_dead_nodes(in, query, to);
  return {};
}

expected<v1::CancelSqlMoves> ask_cancel(const parts::invocation& x) {
  if (x.arguments.size() != 2)
    return fail(ec::invalid_argument, "use 'sql cancel DATABASE'");
  auto query = v1::CancelSqlMoves{};
  query.set_database(x.arguments[1]);
  return query;
}

parts::tone tone_of_move(const v1::SqlMoveRow& x) {
  if (x.phase() == "done")
    return parts::tone::good;
  if (x.phase() == "refused")
    return parts::tone::bad;
  return x.failure().empty() ? parts::tone::plain : parts::tone::warning;
}

parts::shown view_moves(const v1::SqlMovesQuery::Reply& reply, const parts::invocation&) {
  const auto size = [](std::uint64_t x) {
    return x == 0 ? std::string{} : parts::readable_bytes(static_cast<double>(x));
  };
  auto text = parts::empty_table("no database moves, or has moved lately");
  for (const auto& x : reply.moves())
    text.add(
      {{"DATABASE", x.schema()},
       {"FROM", x.from()},
       {"TO", x.to()},
       {"PHASE", x.phase(), tone_of_move(x)},
       {"ROWS", x.rows()},
       {">COPIED", size(x.bytes())},
       {">BEHIND", size(x.behind_bytes())},
       {">PAUSE",
        x.pause_seconds() > 0 ? fmt::format("{:.0f} ms", x.pause_seconds() * 1000) : ""},
       {"ATTEMPTS", x.attempts()},
       {"LAST FAILURE", x.failure()}});
  return {parts::to_json_array(reply.moves()), std::move(text)};
}

expected<v1::SqlMovesQuery> ask_moves(const parts::invocation& x) {
  if (x.arguments.size() != 1)
    return fail(ec::invalid_argument, "use 'sql moves'");
  return v1::SqlMovesQuery{};
}

} // namespace

parts::part sql_moves_part() {
  return {
    .name = "sql-moves",
    .stage = parts::part_stage::member,
    .needs = {"sql-keeper"},
    .config = {schema_of<move_config>()},
    .prepare = prepare_moves,
    .rpcs = {
      move_rpc(answer_move),
      move_rpc(answer_rebalance),
      move_rpc(answer_cancel),
      parts::for_viewers(task_rpc(list_moves)),
    }};
}

std::vector<action> move_actions() {
  return {
    {"move", "DATABASE GROUP", "moves a database, or one slot, to another group",
     run_move},
    {"rebalance",
     "DATABASE",
     "moves the fewest slots that make all groups even, or those of --groups",
     run_rebalance,
     {{move_groups_flag, "G1,G2"}}},
    {"moves", "", "shows how far the moves are", parts::showing(ask_moves, view_moves)},
    {"cancel", "DATABASE", "cancels the moves of a database and of its slots",
     showing_text(ask_cancel)}};
}

const std::vector<config_key>& move_config::keys() {
  using namespace std::chrono_literals;
  using c = move_config;
  constexpr auto key = config_section<c>{"sql"};
  static const auto result = std::vector{
    key(
      "move_pause_max", &c::move_pause_max, {500ms, 10min},
      "How long a move may stop the statements of a database before it gives up, and tries "
      "again later. Longer lets databases with long transactions or very many tables move; "
      "shorter disturbs programs less."),
    key(
      "keep_moved", &c::keep_moved, {0ms, 8760h},
      "How long a group keeps the old tables of a database that has moved away. Longer "
      "leaves more time to look at them; shorter frees the disk sooner.")};
  return result;
}

} // namespace troupe::sql
