/// Checks HTTP Basic logins for the load balancer. `file` is htpasswd text: lines of "user:hash".
#pragma once

#include "router/front/routes/request_info.hpp"

#include <string>
#include <string_view>

namespace troupe::router::front {

/// Whether `file` has this user and password. Slow by design, so never call it on an event loop.
[[nodiscard]] bool has_password(std::string_view file, const basic_login& x);

/// Returns why nobody or not everybody in the file can log in, or an empty text.
[[nodiscard]] std::string problem_of_passwords(std::string_view file);

} // namespace troupe::router::front
