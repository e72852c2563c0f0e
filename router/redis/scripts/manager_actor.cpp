#include "router/redis/scripts/manager_actor.hpp"

#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"

#include <utility>
#include <variant>

namespace troupe::router::redis {

script_manager_actor::behavior_type make_script_manager(
  script_manager_actor::stateful_pointer<script_manager_state> self,
  const actors::actor_context* context, const data_client_actor& client,
  script_cache* book) {
  actors::install_defaults(self, context);
  const auto ask = [self, client](
                     const storage::catalog_command& x, duration time_left,
                     const script_manager_environment::answered& then) {
    const auto answered = [then](const expected<data_reply>& reply) {
      then(catalog_reply_of(reply), reply ? reply->at.seq.value() : 0);
    };
    if (
      std::holds_alternative<storage::catalog_put>(x)
      || std::holds_alternative<storage::catalog_delete>(x))
      ask_data(self, client, write_catalog(script_entry_prefix, x, time_left), answered);
    else
      ask_data(self, client, read_catalog(x, time_left), answered);
  };
  self->state.core.emplace(
    script_manager_environment{ask, [context] { return context->clock->now(); }, book});
  return {[self](script_task& x) {
    self->state.core->run(std::move(x.task), std::move(x.done));
  }};
}

} // namespace troupe::router::redis
