#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/keeper/nodes_wire.hpp"
#include "router/sql/keeper/parts.hpp"

#include <vector>

namespace troupe::router {

namespace {

std::vector<actors::child_spec> keeper_children(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no database servers.
    return {};
  return {{"sql-keeper", [&in](auto&) -> expected<actors::child_handle> {
             const auto keeper = start_sql_keeper(in);
             if (!keeper)
               return keeper.error();
             return actors::child_handle{*keeper};
           }}};
}

} // namespace

parts::part sql_keeper_part() {
  return {
    .name = "sql-keeper",
    .stage = parts::part_stage::member,
    .needs = {"data", "journal"},
    .children = keeper_children,
    .questions = sql_node_questions(),
  };
}

} // namespace troupe::router
