/// The questions about groups of database servers.
#pragma once

#include "actors/parts/question.hpp"
#include "router/sql/supervisor/group_actor.hpp"

#include <vector>

namespace troupe::apps {

[[nodiscard]] std::vector<parts::question> sql_group_questions();

/// Exists as long as the node. `release` lets go of the actors, or the engine could not end.
struct group_environment {
  explicit group_environment(router::sql_group_environment x) : of_all{std::move(x)} {}
  void release() {
    of_all.data = router::data_client_actor{};
    of_all.router = router::data_router_actor{};
  }
  router::sql_group_environment of_all;
};

} // namespace troupe::apps
