#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/moves/config.hpp"
#include "router/sql/moves/move_wire.hpp"
#include "router/sql/moves/mover.hpp"
#include "router/sql/moves/moves.pb.h"
#include "router/sql/moves/parts.hpp"
#include "router/sql/moves/requests.hpp"
#include "router/sql/moves/transfer.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace troupe::sql {

namespace {

void prepare_moves(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no database servers.
    return;
  add_sql_duty(*in.locator, watch_sql_archives);
  add_sql_duty(*in.locator, [config = in.config_of<move_config>()](sql::world& world) {
    mover{world, config, transfers(world, config, open_sql_channel)}.run();
  });
}

/// `handler` returns the text of the reply.
template <class Query>
parts::rpc move_query(std::string (*handler)(move_requests&, const Query&)) {
  return parts::answering<Query>(
    [handler](const parts::rpc_context& in, const Query& x, const auto& to) {
      const auto config = in.node->config_of<move_config>();
      answer_in_task(in, x, to, [=](sql::world& world, const Query& y) {
        auto requests = move_requests{world, transfers(world, config, open_sql_channel)};
        auto reply = typename Query::Reply{};
        reply.set_text(handler(requests, y));
        return reply;
      });
    });
}

std::string answer_move(move_requests& in, const sql::v1::MoveSqlSchema& x) {
  in.dead_nodes.assign(x.dead_nodes().begin(), x.dead_nodes().end());
  return in.move(x.schema(), x.group());
}

std::string answer_rebalance(move_requests& in, const sql::v1::RebalanceSqlSlots& x) {
  in.dead_nodes.assign(x.dead_nodes().begin(), x.dead_nodes().end());
  return in.rebalance(x.database(), {x.groups().begin(), x.groups().end()});
}

std::string answer_cancel(move_requests& in, const sql::v1::CancelSqlMoves& x) {
  return in.cancel(x.database());
}

sql::v1::SqlMovesQuery::Reply
list_moves(sql::world& world, const sql::v1::SqlMovesQuery&) {
  auto result = sql::v1::SqlMovesQuery::Reply{};
  for (const auto& x : all_moves(world)) {
    const auto gives_up
      = (x.is_cancelled || x.is_refused) && x.now_in < sql_move::phase::cleaning;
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
    if (x.now_in == sql_move::phase::done)
      row.set_old_tables(x.archive());
  }
  return result;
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
      move_query(answer_move),
      move_query(answer_rebalance),
      move_query(answer_cancel),
      parts::for_viewers(task_query(list_moves)),
    }};
}

} // namespace troupe::sql
