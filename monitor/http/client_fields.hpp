/// Reads the credentials (access key) of a request to the node's HTTP port, and checks for forgery.
#pragma once

#include "router/http/head.hpp"

#include <string_view>

namespace troupe::monitor {

/// Whether `host` (port optional) is localhost, 127.x.x.x or [::1]. An attacker could resolve any
/// other name to 127.0.0.1, so that a web page reaches its visitor's ports (DNS rebinding).
[[nodiscard]] bool is_own_machine(std::string_view host);

/// CSRF check: whether the request has the header X-Troupe. Forms and links cannot send it, so the
/// sender is a program or a page of this port.
[[nodiscard]] bool is_deliberate(const router::request_head& x);

/// Returns the client's key from "Troupe-Key: KEY", "Authorization: Bearer KEY" or the login
/// cookie; empty if none. The cookie counts only for GET and HEAD, or if `is_deliberate`.
[[nodiscard]] std::string_view key_in(const router::request_head& x);

/// Returns the bearer key in the Authorization header. Ignores the cookie.
[[nodiscard]] std::string_view bearer_in(const router::request_head& x);

} // namespace troupe::monitor
