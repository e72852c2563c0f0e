/// Maps HTTP requests to RPCs (`method_in`, `call_of`) and back (`response_to`), without I/O:
///
///     POST /svc/hello.Greeter/Greet       {"name": "x"}
///
/// The response has the reply as JSON. An error has a matching status and the body {"code": "...",
/// "why": "...", "trace": "..."}; its trace is empty if nothing was called.
#pragma once

#include "router/calls/external_calls_actor.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::router {

/// Paths that begin like this call services.
inline constexpr auto service_path = std::string_view{"/svc/"};

/// The HTTP header `Troupe-Attached-Tenant` becomes the attachment (call metadata) `tenant`.
inline constexpr auto attached_field_prefix = std::string_view{"troupe-attached-"};

struct service_request {
  std::string method; ///< The HTTP method.
  std::string body;
  std::string body_limit{}; ///< Names the size limit if the body exceeded it; or empty.

  // Values of HTTP headers, or empty.
  std::string idempotency_key{};
  std::string host{};
  std::string origin{};

  trace_id trace{};                  ///< Nil if the request has none.
  router::attachments attachments{}; ///< Set by the node itself, so not checked.

  std::string timeout_ms{}; ///< The field Connect-Timeout-Ms, or empty.
  /// The attachments that the client asks for, not yet checked.
  std::vector<std::pair<std::string, std::string>> attached_fields{};
};

struct called_method {
  std::string service;
  std::string method;
};

/// Returns what a path that begins with `service_path` names. Fails with ec::not_found.
[[nodiscard]] expected<called_method> method_in(std::string_view path);

/// The status of HTTP for an error.
[[nodiscard]] unsigned status_of(ec code);

/// Whether these headers show a cross-origin request. Without this check, any page could use its
/// visitor's browser to call services in the visitor's network. Browsers send the page's site in
/// the field Origin.
[[nodiscard]] bool is_foreign(std::string_view origin, std::string_view host);

struct service_response {
  unsigned status = 200;
  std::string body;    ///< JSON
  std::string allow{}; ///< The value of the field Allow, if not empty.
};

/// Returns the call that `x` asks for, or the response if there is nothing to call.
[[nodiscard]] std::variant<external_call, service_response>
call_of(service_request x, const expected<called_method>& what);

[[nodiscard]] service_response response_to(const external_answer& x);

/// Returns the response for an error without a call.
[[nodiscard]] service_response response_to(const error& why);

} // namespace troupe::router
