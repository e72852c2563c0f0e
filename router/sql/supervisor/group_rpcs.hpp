/// The questions about groups of database servers.
#pragma once

#include "actors/parts/rpc.hpp"
#include "router/sql/supervisor/group_actor.hpp"

#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<parts::rpc> group_rpcs();

/// Exists as long as the node. `release` lets go of the actors, or the engine could not end.
struct group_environment {
  explicit group_environment(sql_group_environment x) : of_all{std::move(x)} {}
  void release() {
    of_all.data = router::data_client_actor{};
    of_all.router = router::data_router_actor{};
  }
  sql_group_environment of_all;
};

} // namespace troupe::sql
