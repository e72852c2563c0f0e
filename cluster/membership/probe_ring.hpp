/// The order in which the failure detector probes (pings) the other cluster members: round robin
/// over a list that is shuffled after each round.
///
/// Every member is probed once per round, so a failed member is probed within two rounds.
/// Source: SWIM section 4.3. Cost: `next` is O(1) amortised if `wanted` accepts most
/// members; `insert` and `erase` are O(n).
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/random.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

namespace troupe::cluster {

class probe_ring {
public:
  /// Adds a member at a random position, unless it is in the ring.
  void insert(const node_id& id, random_source& random);

  /// Removes a member, if it is in the ring.
  void erase(const node_id& id);

  /// Returns the next member that `wanted` accepts, or none if it rejects all. Rejected
  /// members are skipped until the next round.
  [[nodiscard]] std::optional<node_id>
  next(const std::function<bool(const node_id&)>& wanted, random_source& random);

  /// All members, in the order of the current round.
  [[nodiscard]] const std::vector<node_id>& members() const { return ring_; }

private:
  std::vector<node_id> ring_;
  std::size_t next_ = 0; // Index of the next member. A new round starts after the last.
};

/// Returns up to `count` random elements of `from`, without repetition.
[[nodiscard]] std::vector<node_id>
draw(std::vector<node_id> from, std::size_t count, random_source& random);

} // namespace troupe::cluster
