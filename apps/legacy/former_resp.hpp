/// Keeps apps of release 0.1 (7d9aa6a) compiling: exports the Redis reply parser and key hashing
/// under the names that its router/resp/read_reply.hpp and key_slot.hpp declared.
#pragma once

#include "router/redis/protocol/read_reply.hpp"
#include "storage/model/key_slot.hpp"

namespace troupe::router {

using redis::read_reply;
using redis::resp_array;
using redis::resp_error;
using redis::resp_scalar;
using redis::resp_value;
using storage::crc16;
using storage::key_slot;

} // namespace troupe::router
