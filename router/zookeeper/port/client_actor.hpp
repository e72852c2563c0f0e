/// Lets a node's modules read, watch and add znodes in troupe's built-in ZooKeeper. They can look
/// up `tree_client` once the module "zookeeper" has started. A node keeps a copy of the tree while
/// it serves ZooKeeper clients, has a listener or held znodes, and for a minute after a read.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::zookeeper {

/// Reads all znodes that match a pattern, as of one moment.
struct read_tree {
  /// Paths in which a whole segment may be `*`.
  std::vector<std::string> patterns;
  duration time_left = std::chrono::seconds{3};  ///< The timeout.
  std::size_t bytes_max = std::size_t{16} << 20; ///< Limits paths and data.
};

struct found_znode {
  std::string path;
  std::string data;
  std::int64_t session = 0; ///< The owner of an ephemeral znode.
  std::int64_t created_ms = 0;
  std::int32_t version = 0;
  std::size_t child_count = 0;
};

struct found_znodes {
  std::vector<found_znode> znodes; ///< By pattern, and then by name.
  bool has_more = false;           ///< `bytes_max` was reached.
};

/// The tree may have changed: read it again. Sent at most four times a second.
struct tree_changed {};

using tree_listener = caf::typed_actor<caf::reacts_to<tree_changed>>;

/// Subscribes until the listener ends. The first message comes when the tree can be read.
struct watch_tree {
  tree_listener listener;
};

/// Sets all ephemeral znodes of this node's own session. Missing parents are created as
/// persistent znodes. The node creates them again if its session has expired or somebody has
/// deleted them. It waits for a path that another session has. An empty map ends the session.
struct hold_znodes {
  std::map<std::string, std::string> data_by_path;
};

} // namespace troupe::zookeeper

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::read_tree)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::found_znodes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::tree_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::watch_tree)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::zookeeper::hold_znodes)

namespace troupe::zookeeper {

using tree_client = caf::typed_actor<
  // Fails with ec::unreachable while the tree has no master. In a cluster that has never had
  // a tree, it finds nothing, at the cost of one read of a row.
  caf::replies_to<read_tree>::with<found_znodes>, caf::reacts_to<watch_tree>,
  caf::reacts_to<hold_znodes>>;

} // namespace troupe::zookeeper
