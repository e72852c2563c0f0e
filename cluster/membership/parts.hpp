/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::cluster {

/// The list of members. Needs `member`, this node itself, `seed_list` and `disk*` on the
/// board; publishes `membership_actor`.
[[nodiscard]] parts::part membership_part();

/// Addresses to dial first.
struct seed_list {
  std::vector<std::string> addresses;
};

} // namespace troupe::cluster
