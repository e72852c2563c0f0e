/// Redis reads and writes that are parsed before the first of them is executed, so that their rows
/// can be prefetched from memory together.
/// A batch only peeks at the input, so a command that is not executed is parsed again later. Call
/// `add` for each connection, prefetch, execute, and `clear`. Does no I/O. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/data/seen_records.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/parser.hpp"
#include "storage/replica/direct_reads.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include <boost/container/static_vector.hpp>

namespace troupe::router::redis {

/// A valid read or write. It points into the buffer of a parser.
struct parsed_command {
  data_command what;
  slot in{};                     ///< The hash slot of its keys.
  std::size_t request_bytes = 0; ///< Its size in the input.

  // Set by `near_rows::prefetch`:
  shard_id shard{};
  storage::wanted_row row{};
};

/// Consecutive commands of one connection.
using parsed_commands = std::span<parsed_command>;

class command_batch {
public:
  /// A larger batch would delay commands without fetching more rows at once.
  static constexpr std::size_t capacity = 32;

  /// Parses up to `count_max` of the next requests of `input`. Stops before the first that is
  /// incomplete, long, or no valid command on the data of one slot. The result is valid until
  /// `clear`, or until the buffer of `input` changes.
  /// @param home the only slot of the selected database; none if the database spans all slots
  [[nodiscard]] parsed_commands
  add(const resp_parser& input, std::size_t count_max, std::optional<slot> home = {});

  [[nodiscard]] bool is_full() const { return commands_.size() == capacity; }
  void clear() { commands_.clear(); }

private:
  [[nodiscard]] bool
  add(request_arguments request, std::size_t bytes, std::optional<slot> home);

  boost::container::static_vector<parsed_command, capacity> commands_;
};

/// Reads rows without a message to their shard, if it has a replica on this node.
class near_rows : public noncopyable {
public:
  near_rows() = default;

  /// Finds the replicas of the reads among these commands, and begins to fetch their rows.
  /// @pre together they are no more than a `command_batch` holds.
  virtual void prefetch(std::span<const parsed_commands> groups) = 0;

  /// Executes a read locally. Appends the reply to `out`, and returns the newest log position that
  /// it may reflect. Returns none, with `out` unchanged, if the shard must be asked. With `seen`,
  /// the log positions that the client has observed, a slave (follower) that has them may answer.
  /// @pre `x` is a read, and was passed to `prefetch`.
  [[nodiscard]] virtual std::optional<seen_record>
  read(const parsed_command& x, const seen_records* seen, std::string& out) = 0;

protected:
  ~near_rows() = default;
};

} // namespace troupe::router::redis
