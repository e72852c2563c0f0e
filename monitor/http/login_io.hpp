/// Lets browsers use a key without keeping it: as a cookie that scripts cannot read, and
/// that ends after some hours.
#pragma once

#include "monitor/http/port_path_io.hpp"

namespace troupe::monitor {

/// Exchanges the key of a request for a cookie.
[[nodiscard]] std::unique_ptr<router::http_exchange>
log_in(const parts::environment& in, const port_request& x);

/// Removes the cookie from the browser.
[[nodiscard]] std::unique_ptr<router::http_exchange> log_out(const port_request& x);

/// Whether nobody else can read what a client sends.
[[nodiscard]] bool is_private(const router::http_client& x);

} // namespace troupe::monitor
