#include "actors/parts/troubles.hpp"
#include "router/backups/backups_actor.hpp"
#include "router/backups/parts.hpp"
#include "router/backups/questions.hpp"

#include <algorithm>
#include <iterator>
#include <vector>

namespace troupe::router {

namespace {

std::vector<actors::child_spec> backups_children(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    return actors::child_handle{engine.spawn(
      make_backups, &in.context, in.board->get<registry::registry_actor>(),
      parts::troubles_of(*in.board))};
  };
  const auto start_client
    = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto client = engine.spawn(
      make_data_client, in.board->get<const data_client_environment*>(),
      in.random.fork());
    in.board->put(restore_client{client});
    return actors::child_handle{client};
  };
  return {{"backups", start}, {"restore-client", start_client}};
}

std::vector<parts::question> backups_questions() {
  auto result = cut_questions();
  std::ranges::move(restore_questions(), std::back_inserter(result));
  return result;
}

} // namespace

parts::part backups_part() {
  return {
    .name = "backups",
    .stage = parts::part_stage::member,
    .needs = {"registry", "shards", "data"},
    .children = backups_children,
    .questions = backups_questions()};
}

} // namespace troupe::router
