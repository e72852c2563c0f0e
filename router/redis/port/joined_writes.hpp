/// Joins pipelined writes into one transaction, if they are the same command for the same hash
/// slot. They then share a request, a log record, and the change of each row that they have in
/// common, such as the last page of a list or the counts of a database.
///
/// A transaction fails as a whole. So only short commands that add data are joined, and so few that
/// they reach no limit together. If the request fails, each command gets its error.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/port/pipeline_output.hpp"
#include "router/redis/protocol/parser.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/values/awaited_keys.hpp"

#include <cstddef>
#include <string_view>

namespace troupe::router::redis {

/// Whether the write has the same effect and reply when it is joined.
/// @param awaited the keys of blocked clients; may be null
[[nodiscard]] bool may_join(const data_command& x, const awaited_keys* awaited);

/// Merges adjacent joinable requests of `out` in place. Those before the index `first` stay.
void join_writes(pipeline_output& out, std::size_t first, const resp_limits& limits);

/// Calls `visit(reply)` for each of the `count` commands of a request, in their order.
template <class Visit>
void for_each_joined_reply(std::string_view reply, std::size_t count, Visit visit) {
  const auto has_parts = count > 1 && reply.starts_with('*');
  if (has_parts)
    reply.remove_prefix(reply.find('\n') + 1);
  for (; count > 0; --count) {
    const auto size = has_parts ? size_of_first_reply(reply) : 0;
    visit(has_parts ? reply.substr(0, size) : reply);
    reply.remove_prefix(size);
  }
}

} // namespace troupe::router::redis
