#include "router/sessions/web_session_actor.hpp"

#include "router/data/ask_data.hpp"
#include "router/sessions/session_exchange.hpp"

#include <memory>
#include <utility>

namespace troupe::router {

web_session_actor::behavior_type make_web_sessions(
  web_session_actor::stateful_pointer<web_session_state> self,
  const actors::actor_context* context, const data_client_actor& data) {
  actors::install_defaults(self, context);
  return {
    [=](web_session_call& x) {
      using answered = session_exchange_environment::answered;
      auto in = session_exchange_environment{};
      in.read = [=](data_read_request request, const answered& done) {
        ask_data(self, data, std::move(request), done);
      };
      in.write = [=](data_write_request request, const answered& done) {
        ask_data(self, data, std::move(request), done);
      };
      in.wall_ms = [=] { return storage::to_wall_ms(context->clock->wall_time()); };
      in.respond = std::move(x.done);
      std::make_shared<session_exchange>(std::move(x.what), std::move(in))->begin();
    },
  };
}

} // namespace troupe::router
