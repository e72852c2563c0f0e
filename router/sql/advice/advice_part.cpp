#include "router/data/catalog_access.hpp"
#include "router/sql/advice/basis_wire.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/map/map_wire.hpp"
#include "router/sql/port/parts.hpp"
#include "router/sql/protocol/config.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using v1::SqlBasisQuery;
using v1::SqlOverlayQuery;

void answer_overlay(
  const parts::rpc_context& in, const SqlOverlayQuery& x,
  const parts::answer<SqlOverlayQuery>& to) {
  if (forward_to_keeper(in, x, to))
    return;
  if (x.slots() > slots_max)
    return to.fail(
      fail(ec::invalid_argument, fmt::format("there can be {} slots", slots_max)));
  auto names = std::vector<std::string>{};
  for (const auto& each : x.tables())
    names.push_back(each.name());
  const auto answer = [x, to](database_description found) {
    const auto notes = overlay_tables(found.map, x, found.tables);
    if (!notes)
      return to.fail(notes.error());
    auto reply = SqlOverlayQuery::Reply{};
    reply.set_map(print_sql_map(found.map));
    reply.set_is_mysql(found.is_mysql);
    reply.set_server_version(found.server_version);
    for (const auto& [group, why] : found.silent_groups)
      reply.add_notes(shown_line(fmt::format(
        "The group {} has not told its databases and tables: {}.", group,
        sentence_of(why))));
    for (const auto& note : *notes)
      reply.add_notes(shown_line(note));
    to(std::move(reply));
  };
  ask_description(in, x.database(), names, router::or_fail(to, answer));
}

void answer_basis(
  const parts::rpc_context& in, const SqlBasisQuery& x,
  const parts::answer<SqlBasisQuery>& to) {
  const auto& config = in.node->config_of<sql::config>();
  auto reply = SqlBasisQuery::Reply{};
  reply.set_allows_several(config.transactions == sql::transactions::several);
  reply.set_merge_bytes_max(config.merge_max.bytes);
  in.ask(to, x.overlay(), [to, reply](SqlOverlayQuery::Reply overlay) mutable {
    *reply.mutable_overlay() = std::move(overlay);
    to(std::move(reply));
  });
}

} // namespace

parts::part sql_advice_part() {
  return {
    .name = "sql-advice",
    .stage = parts::part_stage::member,
    .needs = {"sql-keeper"},
    .rpcs = {parts::read_only(answer_basis), parts::read_only(answer_overlay)},
  };
}

} // namespace troupe::sql
