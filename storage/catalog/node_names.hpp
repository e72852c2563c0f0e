/// The names of the nodes with replicas: the value of the catalog key "node-names".
///
/// Membership forgets a node that is gone when all others restart. With its name, the placer
/// still recognises the node that has taken its place, and people read which one is missing.
#pragma once

#include "actors/base/ids.hpp"

#include <map>

namespace troupe::storage {

struct node_names {
  std::map<node_id, node_name> of;

  friend bool operator==(const node_names&, const node_names&) = default;
};

inline constexpr auto node_names_key = "node-names";

} // namespace troupe::storage
