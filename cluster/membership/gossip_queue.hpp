/// Queues the *claims* (statements of a cluster member's state) that this node still has to gossip.
///
/// Each claim is sent a limited number of times. Claims that were sent least often go
/// first, and among those, the newest. A new claim about a member replaces the queued
/// one, so there is at most one entry per member.
///
/// Cost: O(log n) per claim. Sources: SWIM section 4.1; memberlist for the order of
/// claims that were sent equally often.
#pragma once

#include "cluster/model/member.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace troupe::cluster {

class gossip_queue {
public:
  /// Queues `claim`, replacing any other claim about the same member.
  void push(const member& claim);

  /// Returns the next claims to send, at most `bytes_max` bytes in total, but at least one claim
  /// unless the queue is empty. Removes claims that were returned `tell_limit` times.
  [[nodiscard]] std::vector<member> take(std::size_t bytes_max, unsigned tell_limit);

  /// Removes the claim about a member, if there is one.
  void drop(const node_id& about);

  void clear();

  [[nodiscard]] bool contains(const node_id& about) const;
  [[nodiscard]] bool empty() const { return order_.empty(); }
  [[nodiscard]] std::size_t size() const { return order_.size(); }

private:
  struct rank {
    unsigned told = 0;     // How often the claim was sent.
    std::uint64_t age = 0; // Decreases with each push, so smaller is newer.
    node_id about;

    friend auto operator<=>(const rank&, const rank&) = default;
  };

  struct entry {
    rank place;
    member claim;
  };

  void tell(const rank& place, unsigned tell_limit);

  std::uint64_t next_age_ = ~std::uint64_t{0};
  std::set<rank> order_;
  std::map<node_id, entry> entries_;
};

} // namespace troupe::cluster
