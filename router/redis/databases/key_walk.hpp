/// Iterates in batches over the keys of a Redis database, for KEYS, DBSIZE and FLUSHDB. A database
/// lives in one hash slot, or is *spread* over all. A walk is not a snapshot, but it sees each key
/// that exists throughout exactly once.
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
  shard_client ask;       ///< Sends requests to shards.
  database_place place{}; ///< The database's id, settings and slot.
  /// The slots to visit if the database is spread over all, ascending.
  std::vector<storage::slot_range> slots{};
};

/// Gets a batch of keys (only their names, for a database in one slot). Call `go_on` once, now or
/// later, for the next batch. Otherwise the walk ends, without a call of `walk_done`.
using batch_visitor
  = std::function<void(std::vector<spread_key>, std::function<void()> go_on)>;
using walk_done = std::function<void(const error&)>;

/// Visits all keys that match the glob pattern, and perhaps others. Then calls `done`.
void walk_keys(
  const keyspace& in, std::string pattern, batch_visitor visit, walk_done done);

/// Counts the keys that `rights` (null: all) permit to read. With limited rights, or in the spread
/// database, this walks all keys, and the result's `bytes` is 0.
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
