/// Which session a request names, for the binding of a pass.
#pragma once

#include "router/http/head.hpp"

#include <string>
#include <string_view>

namespace troupe::router::front {

/// Joins the values of all cookies with this name. Servers differ in which of them they use, so
/// with only the first, a copy of a pass could show the bound session and then use its own.
/// Empty if there is none, or if `name` is empty.
[[nodiscard]] std::string session_of(const request_head& x, std::string_view name);

} // namespace troupe::router::front
