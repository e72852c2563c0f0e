/// Plans resharding: the moves of slots (hash partitions of the keys) between shards. Operators
/// change the *wanted* slot map in the catalog (the metadata store). The mover, an actor, makes the
/// present map equal to it, a few slots at a time. Pure functions; cost: O(slots).
#pragma once

#include "storage/catalog/placement.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// Limits the ranges of a map, which must fit into one catalog value. While slots move, the map can
/// have the ranges of both the old and the wanted one.
inline constexpr auto slot_ranges_max = std::size_t{1'024};

/// Slots that go from one shard to another.
struct slot_transfer {
  slot_range slots{};
  shard_id from{};
  shard_id to{};

  friend bool operator==(const slot_transfer&, const slot_transfer&) = default;
};

/// How far a running transfer (`slot_move`) is. The numbers are stored.
enum class move_stage : std::uint8_t {
  copying = 1,   ///< Not decided yet.
  committed = 2, ///< The map names the target. Both shards have yet to hear of it.
  aborted = 3,   ///< The slots stay. Both shards have yet to hear of it.
};

struct slot_move {
  slot_transfer what;
  move_stage stage = move_stage::copying;
  std::uint64_t version_base = 0; ///< The target's row version offset, once committed.

  friend bool operator==(const slot_move&, const slot_move&) = default;
};

/// All that the catalog has under the key "slots". So a single write decides a move and
/// changes the map.
struct slot_plan {
  slot_map owners;
  std::uint64_t move_count = 0;    ///< Counts all moves; also the id of `move`.
  std::optional<slot_move> move{}; ///< None: both shards know how the last one has ended.
  std::string failure{};           ///< Why the last attempt has failed, for people.

  friend bool operator==(const slot_plan&, const slot_plan&) = default;
};

/// Returns the map in which `to` owns `slots`.
[[nodiscard]] slot_map with_owner(slot_map x, const slot_range& slots, shard_id to);

/// Returns the map in which all `shards` own equally many slots, give or take one, and for
/// which the fewest slots move.
/// @pre `shards` is not empty, and lists every shard that owns a slot in `x`.
[[nodiscard]] slot_map balanced(slot_map x, const std::vector<shard_id>& shards);

/// Returns what must move to make `present` equal to `wanted`, ascending.
[[nodiscard]] std::vector<slot_transfer>
transfers(const slot_map& present, const slot_map& wanted);

/// "slots 0-999 from shard 1 to shard 2"
[[nodiscard]] std::string to_string(const slot_transfer& x);

} // namespace troupe::storage
