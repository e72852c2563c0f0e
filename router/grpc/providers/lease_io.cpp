#include "router/grpc/providers/lease_io.hpp"

#include "router/calls/service_http.hpp"
#include "router/grpc/providers/messages.hpp"
#include "router/grpc/providers/spec_wire.hpp"

#include <utility>

#include <caf/send.hpp>

namespace troupe::router::grpc {

void answer_lease(
  const parts::locator& node, http_request&& x, actors::client_identity who,
  const http_responder& respond) {
  const auto done = [respond](const expected<lease_state>& result) {
    const auto made = result ? service_response{200, lease_json(*result) + "\n"}
                             : response_to(result.error());
    respond({made.status, "application/json", made.body, {}});
  };
  if (x.method != "PUT" && x.method != "DELETE")
    return respond(
      {405, "text/plain", "only PUT and DELETE\n", {{"Allow", "PUT, DELETE"}}});
  if (x.is_too_large)
    return done(fail(ec::too_large, "the body is larger than http.body_max"));
  auto server = parse_server_json(x.body);
  if (!server)
    return done(server.error());
  if (const auto adopter = node.get<adopter_actor>())
    caf::anon_send(
      adopter, lease_with_callback{
                 {std::move(*server), x.method == "DELETE", std::move(who)}, done});
  else
    done(fail(ec::stopping, "this node is not ready; try again soon"));
}

} // namespace troupe::router::grpc
