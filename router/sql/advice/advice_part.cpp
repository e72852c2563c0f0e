#include "router/sql/advice/overlay.hpp"
#include "router/sql/advice/parts.hpp"
#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/protocol/config.hpp"

#include <utility>

namespace troupe::sql {

namespace {

using sql::v1::SqlBasisQuery;
using sql::v1::SqlOverlayQuery;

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
    .rpcs
    = {parts::for_viewers(parts::answering(answer_basis)), parts::for_viewers(task_query<SqlOverlayQuery>(overlay_sql_map))},
  };
}

} // namespace troupe::sql
