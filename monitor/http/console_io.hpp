/// Serves the static files of the web console (the admin UI), which are compiled into the program.
#pragma once

#include "monitor/http/port_path_io.hpp"

namespace troupe::monitor {

/// Answers a GET or HEAD with the file at its path, or with 404. Supports ETags and gzip.
[[nodiscard]] std::unique_ptr<router::http_exchange>
send_console_file(const port_request& x);

} // namespace troupe::monitor
