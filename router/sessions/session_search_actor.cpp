#include "router/sessions/session_search_actor.hpp"

namespace troupe::router {

session_search_actor::behavior_type make_session_search(
  session_search_actor::stateful_pointer<session_search_state> self,
  const actors::actor_context* context, const snapshot_cell* locator,
  const session_stores* stores, const web_sessions_config& config) {
  actors::install_defaults(self, context);
  return {
    [=](const session_filter& wanted) {
      const auto search = session_search{config, wanted};
      const auto wall_ms = storage::to_wall_ms(context->clock->wall_time());
      const auto now = locator->read();
      auto result = sessions_found{};
      for (const auto& [shard, route] : now->map->shards()) {
        const auto rows = route.master == now->self ? stores->find(shard) : nullptr;
        if (!rows)
          continue;
        for (const auto& range : now->map->slots_of(shard))
          for (auto in = range.first; in <= range.last; in = in.next()) {
            const auto before = result.sessions.size();
            search.visit(*rows, in, wall_ms, result.sessions);
            result.count += result.sessions.size() - before;
            if (result.sessions.size() > wanted.kept_max)
              result.sessions.resize(wanted.kept_max);
          }
      }
      return result;
    },
  };
}

} // namespace troupe::router
