/// Executes create, delete, setData and multi on the in-memory znode tree, with ZooKeeper's rules.
#pragma once

#include "router/zookeeper/protocol/requests.hpp"
#include "router/zookeeper/tree/znodes.hpp"

#include <string>
#include <vector>

namespace troupe::zookeeper {

/// The context in which a write is executed.
struct write_terms {
  std::int64_t session = 0;       ///< The caller, who owns new ephemeral znodes.
  std::int64_t wall_ms = 0;       ///< The znodes' timestamp, in ms since 1970.
  std::size_t tree_bytes_max = 0; ///< Growth beyond this fails with `quota_exceeded`.
};

struct write_result {
  status code = status::ok;      ///< `ok` for any multi, whose errors are in `body`.
  std::string body{};            ///< The encoded reply, without its header.
  std::vector<change> changes{}; ///< What was applied, to store and replicate.
};

/// Applies all operations as one transaction with the next zxid, or none of them.
[[nodiscard]] write_result
execute_write(znode_tree& tree, const request& x, const write_terms& terms);

/// The reply to a write whose operation number `index` has failed.
[[nodiscard]] write_result failed_write(const request& x, std::size_t index, status why);

} // namespace troupe::zookeeper
