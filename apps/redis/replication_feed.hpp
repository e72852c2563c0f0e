/// Lets `troupe redis follow` act as a replica of a Redis: receives its RDB snapshot (the copy),
/// then its command stream. A Redis drops a replica that does not read, so both go to spools
/// (temporary files) first, also while the copy is imported or the cluster has a failover.
/// Source: Redis 7.0, replication.c.
#pragma once

#include "apps/redis/data_file.hpp"
#include "apps/redis/source_link.hpp"
#include "router/redis/protocol/parser.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::apps::redis {

struct sync_answer {
  bool needs_copy = false;  ///< PSYNC was answered with FULLRESYNC.
  std::string id;           ///< The replication id.
  std::uint64_t offset = 0; ///< Where the commands begin.
};

/// Call `start`, `receive_copy` if needed, and then repeat `pump`, `next_command` and `confirm`.
class replication_feed {
public:
  /// @pre `what` has a server, and outlives this object.
  explicit replication_feed(const options& what) : options_{&what}, link_{what} {}

  /// Connects, and asks for the commands after `offset`; with an empty `id`, for a copy.
  /// `waiting` is called while the Redis is not ready. Fails as `source_link` does.
  [[nodiscard]] expected<sync_answer> start(
    const std::string& id, std::uint64_t offset, const std::function<error()>& waiting);

  /// Downloads the snapshot. @pre `start` has returned `needs_copy`.
  [[nodiscard]] error
  receive_copy(data_file& into, const std::function<error()>& waiting);

  /// Spools what the Redis has sent, and acknowledges the confirmed offset. Call it every second.
  /// Blocks up to `wait` for the first bytes. Failures show in `end()`.
  void pump(duration wait = {});

  /// Reports that the cluster has stored all commands up to `offset`. Redis's WAIT relies on that.
  void confirm(std::uint64_t offset);

  /// Parses a command into `words`, valid until the next call. Returns false if none is complete.
  [[nodiscard]] expected<bool> next_command(std::vector<std::string_view>& words);

  /// Whether `next_command` has not seen all that has arrived.
  [[nodiscard]] bool has_unread() const { return parsed_bytes_ < spool_.size(); }

  /// Closes the connection.
  void stop() {
    is_streaming_ = false;
    link_.close();
  }

  /// The replication offset of the end of the last command.
  [[nodiscard]] std::uint64_t offset() const { return offset_; }

  /// Why the stream has ended, if it has. The spool may still hold commands.
  [[nodiscard]] const error& end() const { return end_; }

  /// How many received bytes are not confirmed yet.
  [[nodiscard]] std::uint64_t lag_bytes() const { return received() - confirmed_; }
  /// For how long the oldest command that is not confirmed has been here.
  [[nodiscard]] duration lag_time() const;

private:
  using clock = std::chrono::steady_clock;

  [[nodiscard]] std::uint64_t received() const { return first_offset_ + spool_.size(); }
  [[nodiscard]] expected<std::string> next_line(const std::function<error()>& waiting);
  void acknowledge();

  const options* options_;
  source_link link_;
  bool is_streaming_ = false;
  error end_;

  data_file spool_;
  std::uint64_t first_offset_ = 0; // The replication offset of the spool.
  std::uint64_t parsed_bytes_ = 0; // The parser has got so much of the spool.
  router::redis::resp_parser parser_;
  std::uint64_t offset_ = 0;
  std::uint64_t confirmed_ = 0;
  bool has_copy_ = false; // Whether the cluster has the data up to `confirmed_`.

  clock::time_point heard_at_{};
  clock::time_point acknowledged_at_{};
  /// When the bytes after an offset began to arrive; about one for each second of lag.
  std::deque<std::pair<std::uint64_t, clock::time_point>> arrivals_;
};

} // namespace troupe::apps::redis
