#include "router/sessions/web_session_io.hpp"

#include <utility>
#include <variant>

#include <caf/send.hpp>

namespace troupe::router {

namespace {

/// Responses to changes show whether an attribute exists, and its version, but no value.
bool covers(const actors::rights_ptr& rights, const session_operation& x) {
  const auto needed
    = x.action == session_action::read ? actors::right::read : actors::right::write;
  return actors::permits(rights, needed, x.key);
}

} // namespace

void answer_session(
  const web_session_actor& sessions, http_request x, const actors::rights_ptr& rights,
  const http_responder& respond) {
  const auto done = [respond](session_response made) {
    auto fields = http_fields{};
    if (!made.etag.empty())
      fields.emplace_back("ETag", std::move(made.etag));
    if (!made.allow.empty())
      fields.emplace_back("Allow", std::move(made.allow));
    respond({made.status, std::move(made.type), std::move(made.body), std::move(fields)});
  };
  if (x.is_too_large)
    return done(refused(413, "the body exceeds http.body_max"));
  if (!sessions)
    return done(refused(503, "this node is not ready; use another one"));
  auto operation = operation_of(session_request{
    x.method, x.path, x.query, std::move(x.body), x.field("if-match"),
    x.field("if-none-match")});
  if (auto* refusal = std::get_if<session_response>(&operation))
    done(std::move(*refusal));
  else if (!covers(rights, std::get<session_operation>(operation)))
    done(refused(403, "the permissions of your key do not include this session"));
  else
    caf::anon_send(
      sessions,
      web_session_call{std::move(std::get<session_operation>(operation)), done});
}

} // namespace troupe::router
