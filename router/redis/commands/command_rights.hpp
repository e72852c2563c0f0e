/// Access control of the Redis port: whether a client may use the keys or channel of a command.
#pragma once

#include "actors/access/rights.hpp"
#include "router/redis/commands/data_command.hpp"

#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Returns the error for a client whose rights do not cover all keys; else nothing. Reads need
/// the right to read, writes that to write. Writes that could show what a key contained need
/// both. Commands on a whole database need their right for `*`. A script is checked again at
/// each of its commands.
[[nodiscard]] std::string
refusal_of(const data_command& x, const actors::rights_ptr& rights);

/// Checks the right for a channel. Publishing needs `right::write` to its name, and subscribing
/// `right::read`.
[[nodiscard]] std::string channel_refusal(
  std::string_view channel, actors::right needed, const actors::rights_ptr& rights);

} // namespace troupe::router::redis
