/// The flags and subcommands of `troupe redis`, which moves Redis data into or out of a cluster.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "actors/base/secret.hpp"
#include "apps/backup/orders.hpp"
#include "apps/redis/database_map.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps::redis {

struct options {
  std::optional<actors::address> node;        ///< The troupe node to connect to.
  std::chrono::milliseconds deadline{60'000}; ///< How long a server may be down.
  std::string set;                ///< The cluster's group of databases to use.
  std::string into;               ///< Where Redis database 0 goes.
  std::vector<std::string> pairs; ///< Where others go: "1=4", "3=skip".
  database_map databases;         ///< Parsed from these three flags.
  /// For export: how long requests may be paused to get a consistent snapshot of all shards.
  std::chrono::milliseconds pause_max = backup::order{}.pause_max;

  std::string file;                      ///< The RDB file.
  std::optional<actors::address> server; ///< The source Redis.
  std::string user;                      ///< For the login to that Redis.
  secret password;
  std::string spool_directory; ///< Buffers what that Redis sends.

  bool replace = false;          ///< Empty the targets first; export: overwrite the file.
  bool merge = false;            ///< Accept keys that only the cluster has.
  bool restart = false;          ///< Do not resume an earlier import.
  bool skip_unsupported = false; ///< Leave out keys that troupe cannot store.
  bool no_compare = false;       ///< Skip the final comparison of both sides.
  bool force = false;            ///< Finish following with whatever has arrived.

  [[nodiscard]] std::string address() const {
    return to_string(node.value_or(actors::address{"127.0.0.1", 7400}));
  }
};

/// These load `x.file` into the cluster, compare the two, or write the cluster's keys to the file.
[[nodiscard]] error import_file(const options& x);
[[nodiscard]] error compare_file(const options& x);
[[nodiscard]] error export_file(const options& x);

/// Replicates `x.server` until an error, or until another process calls `finish_following`.
[[nodiscard]] error follow_server(const options& x);
/// Ends the replication, and lets clients write to the target databases.
[[nodiscard]] error finish_following(const options& x);
/// Compares the cluster with `x.server`. Fails if they differ.
[[nodiscard]] error compare_server(const options& x);

} // namespace troupe::apps::redis
