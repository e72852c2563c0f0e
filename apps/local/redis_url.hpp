/// Finds the URL that `troupe up`, `init` and `join` print for the *standalone* port, where a node
/// acts as a non-cluster Redis. Only the node knows whether it listens there: a URL made from the
/// settings could lead to another server that has taken the port.
#pragma once

#include "apps/base/connection.hpp"
#include "apps/local/layout.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Asks the connected node for its URL. An error says why the node has none.
[[nodiscard]] expected<std::string> ask_redis_url(connection& client);

struct local_redis_url {
  std::string url;                ///< The first URL that a node has; else empty.
  std::vector<std::string> notes; ///< A warning for each node without that port.
};

/// Asks `nodes` for the URL. If the cluster `is_new`, waits briefly until its shards can store the
/// databases of that port.
[[nodiscard]] local_redis_url
find_redis_url(const std::vector<local_node>& nodes, bool is_new);

} // namespace troupe::apps
