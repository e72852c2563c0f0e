/// Access control of the Redis port: whether a client may use the keys or channel of a command.
#pragma once

#include "actors/access/rights.hpp"
#include "router/redis/commands/data_command.hpp"

#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Returns a RESP error unless `rights` (null: all) cover all keys of `x`; else "". Reads need the
/// read right, writes the write right, and writes that could reveal a value both. Commands on a
/// whole database need their right for `*`. A script is checked again at each of its commands.
[[nodiscard]] std::string
refusal_of(const data_command& x, const actors::rights_ptr& rights);

/// Like `refusal_of`, for a channel. Publishing needs `right::write`, and subscribing
/// `right::read`.
[[nodiscard]] std::string channel_refusal(
  std::string_view channel, actors::right needed, const actors::rights_ptr& rights);

} // namespace troupe::router::redis
