/// Answers ZooKeeper's four-letter commands (ruok, isro, envi, srvr, stat, mntr) for monitors.
#pragma once

#include "router/zookeeper/tree/znodes.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::zookeeper {

/// The statistics of this node's ZooKeeper server.
struct server_figures {
  const znode_tree* tree = nullptr; ///< Null while this node cannot serve requests.
  bool leads = false;               ///< This node is the ZooKeeper leader.
  std::size_t connection_count = 0;
  std::size_t watch_count = 0;
  std::uint64_t request_count = 0; ///< Since the start.
};

/// Whether the input begins with four letters, which no valid size of a message does.
[[nodiscard]] bool begins_with_word(std::string_view input);

/// Returns the reply text for a command. For an unknown one, the text lists the supported ones.
[[nodiscard]] std::string answer_word(std::string_view word, const server_figures& x);

} // namespace troupe::zookeeper
