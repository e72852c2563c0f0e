#include "router/calls/authorizer_wire.hpp"

#include "router/calls/authorizer.pb.h"
#include "router/rules/authorizer.hpp"

namespace troupe::router {

call_request authorize_request(
  const authorizations::question& x, const std::string& service, duration deadline) {
  auto message = v1::AuthorizeRequest{};
  message.set_caller(x.caller);
  message.set_service(service);
  message.set_method(x.method);
  auto result = call_request{};
  result.method = authorize_method;
  result.content = message.SerializeAsString();
  result.idempotent = true;
  result.deadline = deadline;
  return result;
}

std::optional<bool> admits(const expected<call_answer>& x) {
  if (!x) // An error of its own code is an answer, and no permission.
    return x.error() == ec::app_failed ? std::optional{false} : std::nullopt;
  auto reply = v1::AuthorizeReply{};
  return reply.ParseFromString(x->content) ? std::optional{reply.allowed()}
                                           : std::nullopt;
}

} // namespace troupe::router
