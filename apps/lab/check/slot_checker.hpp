/// Checks the hash slots of all shards in a simulation: no slot is served by two shards (invariant
/// I12), row versions keep growing when a slot moves, and no log gets a record format that its
/// shard has not enabled yet. Sees each committed record once, when the first replica applies it.
#pragma once

#include "storage/replica/output.hpp"

#include <cstdint>
#include <map>

namespace troupe::lab {

class slot_checker {
public:
  /// Checks the records that `out` applies. Pass every replica output. Throws `property_violated`.
  void handled(shard_id shard, const storage::replica_output& out);

  /// Whether every slot is served, and no move is under way.
  [[nodiscard]] bool is_settled() const;

  /// How often slots have got a new owner.
  [[nodiscard]] std::uint64_t move_count() const { return move_count_; }

private:
  struct known_shard {
    lsn applied;
    storage::slot_ownership slots;
    std::uint32_t format = 1;
  };

  void check_versions(const storage::record& x);
  void check_owners(shard_id changed) const;

  std::map<shard_id, known_shard> shards_;
  std::map<slot, std::uint64_t> versions_; // The highest of each slot.
  std::uint64_t move_count_ = 0;
};

} // namespace troupe::lab
