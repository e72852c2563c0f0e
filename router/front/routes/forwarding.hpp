/// Rewrites the heads of messages that a proxy passes on.
///
/// Most fields are copied as they are, in runs. Fields that belong to a single connection
/// are dropped, and replaced by our own. Source: RFC 9110, section 7.6.1.
#pragma once

#include "router/http/head.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// Sets a field, whatever it was before. An empty value removes it.
struct field_rule {
  std::string name;
  std::string value;
};

/// What a server is told about the client.
struct forwarded_client {
  std::string_view address;
  /// The client is a proxy of ours: what it says about its own client is passed on.
  bool trusted = false;
  bool encrypted = false; ///< It uses TLS.
  /// The first client, behind all trusted proxies. Empty: `address`.
  std::string_view first{};
  /// The field `traceparent`, if the request begins a trace here.
  std::string_view new_trace{};
};

/// Many servers read X_User as X-User.
[[nodiscard]] bool is_same_name(std::string_view a, std::string_view b);

/// Whether only a proxy may send a field, because it tells servers who the client is or
/// which URL it has asked for. Ignores letter case.
[[nodiscard]] bool tells_origin(std::string_view name);

/// Whether a trusted proxy vouches for such a field, instead of passing on what its client says.
/// @pre `tells_origin(name)`.
[[nodiscard]] bool is_set_by_proxies(std::string_view name);

/// Whether the server is asked to change the protocol. Only WebSockets are: with HTTP/2
/// in a tunnel, a client could reach what no route allows.
[[nodiscard]] bool passes_upgrade(const request_head& x);

/// Appends the head of `x` for a server. `target` replaces the one in `x`.
void append_request(
  const request_head& x, std::string_view target, const forwarded_client& client,
  const std::vector<field_rule>& rules, std::string& result);

/// Appends the fields of `x` for a client.
void append_response_fields(const response_head& x, std::string& result);

} // namespace troupe::router
