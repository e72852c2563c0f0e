#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/keeper/keeper_rpcs.hpp"
#include "router/sql/keeper/nodes_wire.hpp"
#include "router/sql/keeper/parts.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace troupe::sql {

namespace {

std::vector<actors::child_spec> keeper_children(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no database servers.
    return {};
  return {{"sql-keeper", [&in](auto&) { return start_sql_keeper(in); }}};
}

} // namespace

parts::part sql_keeper_part() {
  auto questions = keeper_rpcs();
  std::ranges::move(node_rpcs(), std::back_inserter(questions));
  return {
    .name = "sql-keeper",
    .stage = parts::part_stage::member,
    .needs = {"data", "journal"},
    .prepare = [](parts::environment& in) { prepare_sql_keeper(*in.locator); },
    .children = keeper_children,
    .rpcs = std::move(questions),
  };
}

} // namespace troupe::sql
