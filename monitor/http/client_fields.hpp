/// Reads from the HTTP headers of a request who its client is, and whether to trust it.
#pragma once

#include "router/http/head.hpp"

#include <string_view>

namespace troupe::monitor {

/// Whether `host`, with a port or not, names only the machine of the client: localhost, 127.0.0.1
/// or [::1]. Any other name could belong to somebody else, who has it resolved to 127.0.0.1, so
/// that his pages reach the ports of their visitor's machine (DNS rebinding).
[[nodiscard]] bool is_own_machine(std::string_view host);

/// CSRF check: whether the request has the header X-Troupe. Forms and links cannot send it, so the
/// sender is a program or a page of this port.
[[nodiscard]] bool is_deliberate(const router::request_head& x);

/// Returns the client's key, or nothing: "Troupe-Key: KEY", "Authorization: Bearer KEY", or the
/// cookie of a login. The cookie counts for requests that change nothing, and for deliberate ones.
[[nodiscard]] std::string_view key_in(const router::request_head& x);

/// Returns the bearer key in the Authorization header. Ignores the cookie.
[[nodiscard]] std::string_view bearer_in(const router::request_head& x);

} // namespace troupe::monitor
