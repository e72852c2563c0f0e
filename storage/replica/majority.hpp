/// Computes the value that a majority of a shard's voters has reached, such as Raft's commit index.
#pragma once

#include "actors/base/assert.hpp"
#include "storage/replica/state.hpp"

#include <algorithm>
#include <functional>

#include <boost/container/small_vector.hpp>

namespace troupe::storage {

/// Returns the largest value that a majority of the voters has reached. This replica's value is
/// `own`. Another voter's is `of(p)`, where `p` is the `peer` that tracks its progress. All
/// configured voters count: one that has never answered has a default `peer`.
/// @pre this replica is the master (Raft's leader).
template <class Value, class Projection>
[[nodiscard]] Value majority_value(const replica_state& s, Value own, Projection of) {
  auto values = boost::container::small_vector<Value, 7>{};
  for (const auto& x : s.config().members) {
    if (x.role != member_role::voter)
      continue;
    values.push_back(x.replica == s.id() ? own : of(s.master->peers.at(x.replica)));
  }
  auto majority = s.config().majority();
  TROUPE_ASSERT(values.size() >= majority);
  auto nth = values.begin() + static_cast<std::ptrdiff_t>(majority - 1);
  std::nth_element(values.begin(), nth, values.end(), std::greater{});
  return *nth;
}

} // namespace troupe::storage
