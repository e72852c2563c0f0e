/// What the Redis commands on streams share: they parse ids, write entries to replies, and track
/// consumer groups. The `read_` functions return Redis's error, or "" if there is none.
/// Source: Redis 7.0, t_stream.c.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/stored_stream.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

inline constexpr auto bad_stream_id
  = "ERR Invalid stream ID specified as stream command argument";

/// Parses "ms-sequence", or "ms", which gets the sequence `missing_sequence`.
[[nodiscard]] std::optional<stream_id>
parse_stream_id(std::string_view text, std::uint64_t missing_sequence = 0);

/// Like `parse_stream_id`, but also accepts "-" and "+", the lowest and the highest id.
[[nodiscard]] std::optional<stream_id>
parse_stream_bound(std::string_view text, std::uint64_t missing_sequence = 0);

[[nodiscard]] std::string
read_stream_ids(request_arguments words, std::vector<stream_id>& out);

/// Parse the start or end of a range, also the exclusive form "(id". `out` is always inclusive.
[[nodiscard]] std::string read_first_id(std::string_view text, stream_id& out);
[[nodiscard]] std::string read_last_id(std::string_view text, stream_id& out);

void put_stream_id(std::string& out, stream_id x);
void put_stream_entry(std::string& out, stream_id id, stream_fields fields);

/// Appends the entry with that index, or a null if there is none.
void put_stream_entry_at(
  std::string& out, const stored_stream& stream, std::uint64_t index, resp_version in);

/// Appends an array of the entries from `from` to before `to`. Returns false, with a part of it
/// appended, if `out` outgrows `size_max`.
[[nodiscard]] bool put_stream_entries(
  std::string& out, const stored_stream& stream, std::uint64_t from, std::uint64_t to,
  tree_direction direction, std::size_t size_max);

/// Collects the elements of a RESP array whose length is not known in advance.
struct counted_replies {
  std::size_t count = 0;
  std::string bytes{};

  /// Returns where to append one more element.
  std::string& add() {
    ++count;
    return bytes;
  }

  void put_into(std::string& out) const {
    put_array(out, count);
    out += bytes;
  }
};

// These return the texts of Redis's errors.
[[nodiscard]] std::string no_key_or_group(std::string_view key, std::string_view group);
[[nodiscard]] std::string no_such_group(std::string_view key, std::string_view group);
/// @param x a subcommand of XGROUP or XINFO
[[nodiscard]] std::string bad_stream_subcommand(const data_command& x);

// -- consumer groups

/// Computes how far a consumer group has read. That is often unknown after XDEL or XSETID.
/// Valid while no entry is added or removed.
class stream_progress {
public:
  explicit stream_progress(const stored_stream& stream)
      : history_{stream.history()}, size_{stream.size()}, first_id_{stream.first_id()} {}

  /// Moves the group to the next entry, which is `id`.
  void advance(stream_group& group, stream_id id) const;

  /// Returns how many entries the group has not read yet; none if that is unknown.
  [[nodiscard]] std::optional<std::int64_t> lag_of(const stream_group& group) const;

private:
  [[nodiscard]] bool has_gap_from(stream_id first) const;
  /// Counts all entries that were ever added, up to this id. Returns -1 if that is not known.
  [[nodiscard]] std::int64_t added_up_to(stream_id id) const;

  stream_history history_;
  std::uint64_t size_;
  stream_id first_id_;
};

/// Finds the consumer and updates its seen time, or creates it with a keyspace notification.
stream_consumer meet_consumer(
  stored_stream& stream, const stream_group& group, std::string_view name,
  live_rows& rows, std::string_view key);

} // namespace troupe::router::redis
