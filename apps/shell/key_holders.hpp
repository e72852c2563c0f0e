/// Finds all nodes that have the cluster key, before one of them gets another.
#pragma once

#include "apps/inject/members.hpp"
#include "router/access/admin.pb.h"

#include <string>
#include <vector>

namespace troupe::apps {

struct key_holders {
  struct running_node {
    cluster::v1::MemberRow row;
    v1::KeyUsersQuery::Reply keys;
  };

  std::vector<running_node> running;
  /// The names of those that have died, were stopped, or have replicas and are not known. They
  /// may return. Not among them are nodes that have left for good, or were replaced.
  std::vector<std::string> absent;
};

/// Asks each member. Fails if one that should be running does not answer.
/// @param all the members of the node that `client` is connected to.
[[nodiscard]] expected<key_holders>
find_key_holders(admin_client& client, const members& all, duration deadline);

} // namespace troupe::apps
