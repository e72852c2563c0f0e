/// Commands on data that are parsed before the first of them is executed, so that their rows
/// can be fetched from memory at the same time.
///
/// A batch only looks at the input. A command that is not executed is parsed again later.
/// Pure. Not thread-safe.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/parser.hpp"
#include "storage/replica/direct_reads.hpp"

#include <cstddef>
#include <optional>
#include <span>

#include <boost/container/static_vector.hpp>

namespace troupe::router::redis {

/// A valid read or write. It points into the buffer of a parser.
struct parsed_command {
  data_command what;
  slot in{};
  std::size_t request_bytes = 0; ///< Its size in the input.

  // Set by `near_rows::prefetch`:
  shard_id shard{};
  storage::wanted_row row{};
};

/// Consecutive commands of one connection.
using parsed_commands = std::span<parsed_command>;

class command_batch {
public:
  /// More would let a command wait for longer, and fetch no more rows at once.
  static constexpr std::size_t capacity = 32;

  /// Parses up to `count_max` of the next requests of `input`. Stops before the first that is
  /// incomplete, long, or no valid command on the data of one slot. The result is valid until
  /// `clear`, or until the buffer of `input` changes.
  /// @param home the slot of the selected database, unless that is the spread one
  [[nodiscard]] parsed_commands
  add(const resp_parser& input, std::size_t count_max, std::optional<slot> home = {});

  [[nodiscard]] bool is_full() const { return commands_.size() == capacity; }
  void clear() { commands_.clear(); }

private:
  [[nodiscard]] bool
  add(request_arguments request, std::size_t bytes, std::optional<slot> home);

  boost::container::static_vector<parsed_command, capacity> commands_;
};

} // namespace troupe::router::redis
