/// The callback for a storage shard's reply to a read or write. Declared apart to save includes.
#pragma once

#include "actors/base/error.hpp"

#include <functional>

namespace troupe::router {

struct data_read_request;
struct data_write_request;
struct data_reply;
using rows_answered = std::function<void(expected<data_reply>)>;

} // namespace troupe::router
