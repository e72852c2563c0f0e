/// Names, ports and files of the nodes that `troupe up` starts as a cluster on this machine.
///
///     DIR/cluster.json    the saved options
///     DIR/nodes.json      the running nodes after the last `up`, for scripts
///     DIR/LOCK            locked while `up` or `down` changes something
///     DIR/programs/       copies of programs that `up --rolling` has kept
///     DIR/<name>/troupe.toml, log, data/
#pragma once

#include "actors/base/address.hpp"
#include "apps/local/options.hpp"
#include "apps/node/config_settings.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::apps {

/// Names of the files in a cluster's directory.
inline constexpr auto options_file = "cluster.json";
inline constexpr auto nodes_file = "nodes.json";
inline constexpr auto cluster_lock_file = "LOCK";

struct local_node {
  std::string name;
  actors::address link; ///< The node-to-node port.
  actors::address resp; ///< The Redis port.
  actors::address http;
  std::string folder; ///< DIR/<name>
  std::string config_file;
  std::string log_file;
  std::string data_dir;
  std::uint32_t standalone_port = 0; ///< Acts as a non-cluster Redis. 0: none.
};

/// The nodes of the cluster in `directory`. Node i, counted from 1, is named n<i>. Its
/// link port is base + i, its RESP port base + 100 + i, its HTTP port base + 200 + i.
/// Its standalone port is base + 155 + i, unless the cluster has too many nodes for that.
[[nodiscard]] std::vector<local_node>
layout_of(const std::string& directory, const cluster_options& options);

/// The settings in `node`'s troupe.toml. The first `replica_count` nodes are the founders, which
/// create the cluster, also when nodes are added later. The other nodes join through them.
[[nodiscard]] config_settings settings_of(
  const local_node& node, const std::vector<local_node>& nodes,
  const cluster_options& options);

/// The command-line arguments of `node`, without the program.
[[nodiscard]] std::vector<std::string> arguments_of(const local_node& node);

} // namespace troupe::apps
