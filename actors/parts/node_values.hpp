/// Small values that the node or a part publishes in the service locator (locator.hpp), for parts
/// that cannot include the publisher's folder.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::parts {

/// The name of this node, in the locator, for parts that cannot see the folder `cluster`.
struct own_name {
  std::string text;
};

/// Where the node stores its data. Published in the locator.
struct data_path {
  std::string folder;
};

/// Returns true while a restarted node still waits for the current rights, revoked keys and call
/// rules, which may have changed while it was down. Client ports check it. Thread-safe.
struct awaited_rules {
  [[nodiscard]] bool operator()() const { return have_arrived && !*have_arrived; }

  std::shared_ptr<std::atomic<bool>> have_arrived; ///< Null: the node awaits none.
};

/// The certificate files of ports, whose expiry the monitor watches.
struct certificate_files {
  std::vector<std::string> paths;
};

/// A database server behind a port, as this node sees it.
struct database_health {
  std::string server;
  std::string state; ///< "master", "slave", or why the server is not used.
  std::string group;
};

/// Lists the servers for the monitor's alerts. Null if the node has no such port.
using database_health_source = std::function<std::vector<database_health>()>;

} // namespace troupe::parts
