/// Converts HTTP messages to and from Protobuf (troupe/http.proto). The load balancer needs this
/// for routes with `whole_request`, where an RPC method gets the request and returns the response.
#pragma once

#include "actors/base/error.hpp"
#include "router/http/handler_io.hpp"

#include <string>
#include <string_view>

namespace troupe::router::front {

/// Sets the Host header to `host`, and removes the headers about the client and its URL that only a
/// trusted proxy may send. Otherwise a client could put its own links into a cached page.
void correct_origin(http_fields& fields, std::string_view host, bool is_from_proxy);

/// Serializes the request, without the login cookie, which holds an access key of the cluster.
[[nodiscard]] std::string whole_request_to_wire(const http_request& x, bool is_encrypted);

/// Parses a response, and drops its hop-by-hop headers. Fails with ec::malformed if the bytes are
/// no response, or one that HTTP cannot carry.
[[nodiscard]] expected<http_response> whole_response_from_wire(const std::string& bytes);

} // namespace troupe::router::front
