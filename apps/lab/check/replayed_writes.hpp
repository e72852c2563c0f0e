/// Checks that a replay writes lost records only to a slot that has not changed since their loss.
/// A client notices an outdated replay only if it hits the very key that has changed.
#pragma once

#include "storage/model/record_view.hpp"
#include "storage/replica/output.hpp"

#include <map>
#include <set>

namespace troupe::lab {

class replayed_writes_checker {
public:
  /// Checks the records that `out` applies. Pass every replica output. Throws `property_violated`.
  void handled(shard_id shard, const storage::replica_output& out);

private:
  /// The last committed write to the Redis keys of a slot.
  struct last_write {
    lsn at;
    bool is_outdated = false; // The slot has changed since its request was last lost.
  };

  struct known_shard {
    lsn applied;
    std::map<storage::request_id, std::set<storage::position>> appended;
    std::map<slot, last_write> slots;
  };

  static void
  commit(known_shard& to, const storage::position& at, const storage::write_view& x);

  std::map<shard_id, known_shard> shards_;
};

} // namespace troupe::lab
