/// Lets code that is no actor read and write rows of the shards.
#pragma once

#include "router/data/rows_answered.hpp"

#include <functional>
#include <string_view>

namespace troupe::router {

/// How the caller reads and writes shards. The callbacks run in its actor.
struct row_tools {
  std::function<void(data_read_request, rows_answered)> read;
  std::function<void(data_write_request, rows_answered)> write;
};

/// What shards reply to the conditional writes of entities, timers and jobs.
inline constexpr auto write_done = std::string_view{"done"};
inline constexpr auto write_refused = std::string_view{"refused"};

} // namespace troupe::router
