#include "router/redis/commands/sorted_set_changes.hpp"

#include "router/redis/commands/element_limits.hpp"
#include "router/redis/protocol/reply.hpp"

namespace troupe::router::redis {

void save_sorted_set(
  stored_sorted_set& set, live_rows& rows, std::string_view key, std::string_view event) {
  set.save();
  rows.notify(event_class::sorted_set, event, key);
  if (set.size() == 0)
    rows.notify(event_class::generic, "del", key);
}

std::string refusal_to_copy(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most) {
  if (ranks.size() > one_command_elements_max)
    return one_command_refusal("members");
  // Members that are removed are not in the record, so they may be larger than it.
  const auto bytes_max = 4 * most.reply_max.bytes + mib(1).bytes;
  if (set.bytes_of(ranks, bytes_max) > bytes_max)
    return one_command_refusal("bytes of members", bytes_max);
  return {};
}

std::string refusal_to_remove(
  const stored_sorted_set& set, rank_range ranks, const string_evaluator_config& most) {
  for (const auto read : set.ranks_to_read(ranks))
    if (auto refusal = refusal_to_copy(set, read, most); !refusal.empty())
      return refusal;
  return {};
}

std::string store_sorted_set(
  live_rows& rows, std::string_view key, std::span<const scored_member> members,
  std::string_view event) {
  const auto existed = rows.find(key).has_value();
  if (!members.empty()) {
    // An empty set takes the place of the old value. After a removal, the key would count as new.
    rows.put(key, {small_sorted_set_row, 0, 0, {}});
    auto set = stored_sorted_set{rows, key};
    set.assign(members);
    save_sorted_set(set, rows, key, event);
  } else if (existed) {
    rows.remove(key);
    rows.notify(event_class::generic, "del", key);
  }
  return integer_reply(static_cast<std::int64_t>(members.size()));
}

} // namespace troupe::router::redis
