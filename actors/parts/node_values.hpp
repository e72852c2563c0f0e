/// Small values that the parts (modules) of a node share by type, through the service locator
/// (locator.hpp). They are declared here for parts that may not include the publisher's headers.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::parts {

/// The configured name of this node, for parts that may not depend on `cluster/`.
struct own_name {
  std::string text;
};

/// The node's data directory.
struct data_path {
  std::string folder;
};

/// Returns true while a restarted node waits for the current access control data (rights, revoked
/// keys, call rules), which may have changed while it was down. Client ports check it. Thread-safe.
struct awaited_rules {
  [[nodiscard]] bool operator()() const { return have_arrived && !*have_arrived; }

  std::shared_ptr<std::atomic<bool>> have_arrived; ///< Null: the node awaits none.
};

/// The TLS certificate files of the listening ports. Monitoring watches their expiry.
struct certificate_files {
  std::vector<std::string> paths;
};

/// The state of one backend server of the SQL proxy, as this node sees it.
struct database_health {
  std::string server;
  std::string state; ///< "master", "slave", or why the server is not used.
  std::string group; ///< The server's replication group: a master with its slaves.
};

/// Lists the backend servers, for alerts. Null if the node runs no SQL proxy.
using database_health_source = std::function<std::vector<database_health>()>;

} // namespace troupe::parts
