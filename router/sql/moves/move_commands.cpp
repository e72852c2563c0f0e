#include "actors/parts/view.hpp"
#include "cluster/membership/admin.pb.h"
#include "router/sql/moves/moves.pb.h"
#include "router/sql/moves/parts.hpp"

#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using move_receiver = parts::receiver<parts::shown>;

constexpr auto move_groups_flag = std::string_view{"--groups"};

template <class Query>
void ask_with_dead_nodes(
  const parts::rpc_context& in, const Query& x, const move_receiver& to) {
  using cluster::v1::MembersQuery;
  in.ask(MembersQuery{}, [in, x, to](const expected<MembersQuery::Reply>& reply) {
    if (!reply)
      return to(reply.error());
    auto question = x;
    for (const auto& member : reply->members())
      if (member.state() == "dead")
        question.add_dead_nodes(member.name());
    in.ask(question, [to](const expected<typename Query::Reply>& y) {
      return y ? to(shown_text(y->text())) : to(y.error());
    });
  });
}

error run_move(
  const parts::rpc_context& in, const parts::invocation& x, const move_receiver& to) {
  if (x.arguments.size() != 3)
    return fail(ec::invalid_argument, "use 'sql move DATABASE GROUP'");
  auto question = sql::v1::MoveSqlSchema{};
  question.set_schema(x.arguments[1]);
  question.set_group(x.arguments[2]);
  ask_with_dead_nodes(in, question, to);
  return {};
}

error run_rebalance(
  const parts::rpc_context& in, const parts::invocation& x, const move_receiver& to) {
  const auto groups = names_in(x.value_of(move_groups_flag));
  if (x.arguments.size() != 2 || (x.has_flag(move_groups_flag) && groups.empty()))
    return fail(ec::invalid_argument, "use 'sql rebalance DATABASE [--groups G1,G2]'");
  auto question = sql::v1::RebalanceSqlSlots{};
  question.set_database(x.arguments[1]);
  question.mutable_groups()->Assign(groups.begin(), groups.end());
  ask_with_dead_nodes(in, question, to);
  return {};
}

expected<v1::CancelSqlMoves> ask_cancel(const parts::invocation& x) {
  if (x.arguments.size() != 2)
    return fail(ec::invalid_argument, "use 'sql cancel DATABASE'");
  auto question = sql::v1::CancelSqlMoves{};
  question.set_database(x.arguments[1]);
  return question;
}

parts::tone tone_of_move(const sql::v1::SqlMoveRow& x) {
  if (x.phase() == "done")
    return parts::tone::good;
  if (x.phase() == "refused")
    return parts::tone::bad;
  return x.failure().empty() ? parts::tone::plain : parts::tone::warning;
}

parts::shown
view_moves(const sql::v1::SqlMovesQuery::Reply& reply, const parts::invocation&) {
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

} // namespace troupe::sql
