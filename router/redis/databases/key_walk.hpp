/// Iterates in batches over the keys of a Redis database, which lives in one slot or is spread over
/// all, for KEYS, DBSIZE and FLUSHDB.
///
/// A walk sees each key that exists all the time, once. It is not a snapshot.
#pragma once

#include "router/redis/databases/database_list.hpp"
#include "router/redis/databases/shard_client.hpp"
#include "router/redis/databases/spread_scan.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// A database, and how to reach it.
struct keyspace {
  shard_client ask;
  database_place place{};
  /// The slots to visit if the database is spread over all, ascending.
  std::vector<storage::slot_range> slots{};
};

/// Gets a batch of keys (only their names, for a database in one slot). Call `go_on` once, now or
/// later, for the next batch. Otherwise the walk ends, without a call of `walk_done`.
using batch_visitor
  = std::function<void(std::vector<spread_key>, std::function<void()> go_on)>;
using walk_done = std::function<void(const error&)>;

/// Visits at least the keys that match the pattern.
void walk_keys(
  const keyspace& in, std::string pattern, batch_visitor visit, walk_done done);

/// Counts the keys that `rights` permit to read. With `rights`, or in the spread database, that is
/// a walk, and `bytes` is 0.
void count_keys(
  const keyspace& in, const actors::rights_ptr& rights,
  std::function<void(expected<database_size>)> done);

/// Returns the text before the first special character of a pattern.
[[nodiscard]] std::string literal_prefix_of(std::string_view pattern);

struct scanned_keys {
  std::uint64_t cursor = 0;
  std::vector<std::string> keys{};
};

/// Reads a master's reply to SCAN. Fails with ec::malformed.
[[nodiscard]] expected<scanned_keys> read_scan_reply(std::string_view reply);

} // namespace troupe::router::redis
