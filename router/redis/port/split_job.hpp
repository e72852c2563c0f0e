/// MGET, MSET, DEL, UNLINK, EXISTS and TOUCH with keys in several slots of the spread database.
///
/// Each slot gets one command, and all are under way together. So the whole is not atomic.
#pragma once

#include "router/redis/port/port_job.hpp"

#include <memory>

namespace troupe::router::redis {

[[nodiscard]] bool can_split(const command_spec& x);

/// @pre `can_split(*x.spec)`, and the client has the rights for it.
[[nodiscard]] std::unique_ptr<port_job>
make_split_job(const data_command& x, std::size_t reply_bytes_max);

} // namespace troupe::router::redis
