/// How far a consumer group has read. A count of entries is often unknown after XDEL or XSETID.
///
/// Source: Redis 7.0, t_stream.c.
#pragma once

#include "router/redis/values/stored_stream.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::router::redis {

/// Valid while no entry is added or removed.
class stream_progress {
public:
  explicit stream_progress(const stored_stream& stream)
      : history_{stream.history()}, size_{stream.size()}, first_id_{stream.first_id()} {}

  /// Moves the group to the next entry, which is `id`.
  void advance(stream_group& group, stream_id id) const;

  /// Returns how many entries the group has not read yet.
  [[nodiscard]] std::optional<std::int64_t> lag_of(const stream_group& group) const;

private:
  [[nodiscard]] bool has_gap_from(stream_id first) const;
  /// Counts all entries that were ever added, up to this id. Returns -1 if that is not known.
  [[nodiscard]] std::int64_t added_up_to(stream_id id) const;

  stream_history history_;
  std::uint64_t size_;
  stream_id first_id_;
};

/// Returns the consumer, which was seen now. Creates it if it is new, and notifies that.
stream_consumer meet_consumer(
  stored_stream& stream, const stream_group& group, std::string_view name,
  live_rows& rows, std::string_view key);

} // namespace troupe::router::redis
