/// What the commands that change sorted sets share.
#pragma once

#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/stored_sorted_set.hpp"

#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Saves a set that has changed, and notifies `event`, and "del" if the set is empty.
void save_sorted_set(
  stored_sorted_set& set, live_rows& rows, std::string_view key, std::string_view event);

/// Returns an error if a command may not copy these members, or "".
[[nodiscard]] std::string refusal_to_copy(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most);

/// Returns an error if a command may not remove these members, or "".
[[nodiscard]] std::string refusal_to_remove(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most);

/// Replaces the key, whatever it holds, by a set without expiry. Returns the reply.
/// @pre as for `stored_sorted_set::assign`
[[nodiscard]] std::string store_sorted_set(
  live_rows& rows, std::string_view key, std::span<const scored_member> members,
  std::string_view event);

} // namespace troupe::router::redis
