/// Converts log records and stored rows of release 0.1 (7d9aa6a) when a data directory is migrated.
/// The replicas of a shard are migrated independently. One has a write in its store, another
/// only in its log, and a third not at all. So every rule here must commute with applying:
/// to convert a store that has applied a record gives the same rows as to apply the converted
/// record. Positions never change, so elections and truncation work as after any restart.
#pragma once

#include "apps/migration/old_wire.hpp"
#include "storage/model/dedup.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::migration {

/// Converts one replica: first the rows of its store in the order of their keys, then its
/// records in their order.
class conversion {
public:
  explicit conversion(shard_id shard) : shard_{shard} {}

  /// Converts an effect (a put or delete of one row) into today's, all in the hash slot of `x`.
  [[nodiscard]] std::vector<storage::effect> convert(storage::effect x);

  [[nodiscard]] storage::record_ptr convert(old_record x);

  /// Converts a client's deduplication state. Drops its stored replies, which lack the hash slot
  /// that today's have; nobody waits for one, because all nodes have stopped. Their requests count
  /// as answered, and are never executed again.
  [[nodiscard]] static storage::client_row convert(const storage::client_row& x);

private:
  void convert_catalog_row(const std::string& key, storage::row& value);

  shard_id shard_;

  // By how many bytes each placement (a shard's list of replicas) has grown, by its version and
  // key. Release 0.1 wrote each one once.
  std::map<std::pair<std::uint64_t, std::string>, std::int64_t> growth_;
};

} // namespace troupe::migration
