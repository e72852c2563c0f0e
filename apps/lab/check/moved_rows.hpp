/// Checks that a move of slots loses no write: when the target takes the slots over, its rows must
/// equal those that the source has frozen. A client sees such a loss only if it reads the row before
/// the next write. So this check keeps the rows of each shard, as its committed records make them.
#pragma once

#include "storage/replica/output.hpp"

#include <cstdint>
#include <map>

namespace troupe::lab {

class moved_rows_checker {
public:
  /// Checks the records that `out` applies. Pass every replica output. Throws `property_violated`.
  void handled(shard_id shard, const storage::replica_output& out);

private:
  struct known_shard {
    lsn applied;
    std::map<storage::row_place, storage::row> rows;
  };

  void compare(shard_id target, const storage::slot_move_record& own) const;

  std::map<shard_id, known_shard> shards_;
  std::map<std::uint64_t, shard_id> sources_; // By the numbers of the moves.
};

} // namespace troupe::lab
