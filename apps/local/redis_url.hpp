/// The URL of the standalone Redis port, as `up`, `init` and `join` print it.
///
/// Only the node knows whether it listens there. A URL made from the settings could lead to the
/// server that has taken the port.
#pragma once

#include "apps/base/connection.hpp"
#include "apps/local/layout.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Asks the connected node. The error says why it has no URL.
[[nodiscard]] expected<std::string> ask_redis_url(connection& client);

struct local_redis_url {
  std::string url;                ///< The first URL that a node has; else empty.
  std::vector<std::string> notes; ///< One for each node without its port.
};

/// Asks `nodes` for the URL. If the cluster `is_new`, waits briefly until its shards can store the
/// databases of that port.
[[nodiscard]] local_redis_url
find_redis_url(const std::vector<local_node>& nodes, bool is_new);

} // namespace troupe::apps
