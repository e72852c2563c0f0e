#include "router/redis/commands/stream_progress.hpp"

#include <utility>

namespace troupe::router::redis {

bool stream_progress::has_gap_from(stream_id first) const {
  const auto gap = history_.max_deleted_id;
  return size_ > 0 && gap != stream_id{} && gap >= first_id_ && gap >= first;
}

std::int64_t stream_progress::added_up_to(stream_id id) const {
  const auto added = history_.entries_added;
  if (added == 0 || id == history_.last_id || (size_ == 0 && id < history_.last_id))
    return static_cast<std::int64_t>(added);
  if (id > history_.last_id || id > first_id_ || has_gap_from({}))
    return -1;
  return static_cast<std::int64_t>(added - size_ + (id == first_id_ ? 1 : 0));
}

// Clients can set the counts to any number, so sums are unsigned: they may wrap around.

void stream_progress::advance(stream_group& group, stream_id id) const {
  if (group.entries_read != -1 && !has_gap_from(id))
    group.entries_read
      = static_cast<std::int64_t>(static_cast<std::uint64_t>(group.entries_read) + 1);
  else if (history_.entries_added > 0)
    group.entries_read = added_up_to(id);
  group.last_id = id;
}

std::optional<std::int64_t> stream_progress::lag_of(const stream_group& group) const {
  if (history_.entries_added == 0)
    return 0;
  const auto is_counted = group.entries_read != -1 && !has_gap_from(group.last_id);
  const auto read = is_counted ? group.entries_read : added_up_to(group.last_id);
  if (read == -1)
    return std::nullopt;
  return static_cast<std::int64_t>(
    history_.entries_added - static_cast<std::uint64_t>(read));
}

stream_consumer meet_consumer(
  stored_stream& stream, const stream_group& group, std::string_view name,
  live_rows& rows, std::string_view key) {
  auto found = stream.groups().find_consumer(group, name);
  if (!found) {
    rows.notify(event_class::stream, "xgroup-createconsumer", key);
    return stream.groups().add_consumer(group, name, rows.wall_ms());
  }
  if (std::exchange(found->seen_ms, rows.wall_ms()) != rows.wall_ms())
    stream.groups().put_consumer(group, *found);
  return *std::move(found);
}

} // namespace troupe::router::redis
