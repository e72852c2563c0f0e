/// Reads rows without a message to their shard, if it has a replica on this node.
#pragma once

#include "router/data/seen_records.hpp"
#include "router/redis/port/command_batch.hpp"

#include <optional>
#include <span>
#include <string>

namespace troupe::router::redis {

class near_rows {
public:
  near_rows() = default;
  near_rows(const near_rows&) = delete;
  near_rows& operator=(const near_rows&) = delete;

  /// Finds the replicas of the reads among these commands, and begins to fetch their rows.
  /// @pre together they are no more than a `command_batch` holds.
  virtual void prefetch(std::span<const parsed_commands> groups) = 0;

  /// Appends the reply to `out`, and returns the newest record that it may show. Returns none,
  /// with `out` as it was, if the shard must be asked. With `seen`, a slave may answer, if it
  /// shows at least these records.
  /// @pre `x` is a read, and was passed to `prefetch`.
  [[nodiscard]] virtual std::optional<seen_record>
  read(const parsed_command& x, const seen_records* seen, std::string& out) = 0;

protected:
  ~near_rows() = default;
};

} // namespace troupe::router::redis
