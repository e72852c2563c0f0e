/// Sends the pages of the console (monitor/console/), which are compiled into the
/// program.
#pragma once

#include "monitor/http/port_path_io.hpp"

namespace troupe::monitor {

[[nodiscard]] std::unique_ptr<router::http_exchange>
send_console_file(const port_request& x);

} // namespace troupe::monitor
