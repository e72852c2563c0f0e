/// Reads the Cookie field of an HTTP request.
#pragma once

#include "router/http/head.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// The cookie that logs a browser in to a node's web console. Browsers send it to all ports of the
/// host, so the proxy removes it before a request reaches a backend server.
inline constexpr auto login_cookie = std::string_view{"troupe-key"};

/// Returns the first value of `name` in "a=1; b=2" or "a=1&b=2", undecoded. Empty if there is none.
[[nodiscard]] std::string_view
value_in(std::string_view list, std::string_view name, char separator);

/// Returns the value of a cookie as a view into `x`, or an empty one. `name` is case-sensitive.
[[nodiscard]] std::string_view cookie_of(const request_head& x, std::string_view name);

/// Returns the value of a field `Cookie` without `login_cookie`.
[[nodiscard]] std::string without_login(std::string_view cookies);

} // namespace troupe::router
