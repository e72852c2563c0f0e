/// The web console's /login and /logout. A browser trades the user's access key for an HttpOnly
/// cookie that expires after some hours, so that no script has to keep the key.
#pragma once

#include "monitor/http/port_path_io.hpp"

namespace troupe::monitor {

/// Verifies the bearer key of the POST `x`, and responds with the login cookie, or with 401.
[[nodiscard]] std::unique_ptr<router::http_exchange>
log_in(const parts::environment& in, const port_request& x);

/// Removes the cookie from the browser.
[[nodiscard]] std::unique_ptr<router::http_exchange> log_out(const port_request& x);

/// Whether the connection is safe for sending a key: it uses TLS, or comes from a loopback address.
[[nodiscard]] bool is_private(const router::http_client& x);

} // namespace troupe::monitor
