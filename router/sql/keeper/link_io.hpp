/// The MySQL connections on which the keeper, the coordinator of sharded databases, runs
/// statements. They suspend the calling *task* (fiber); their sockets run on the node's event loop.
#pragma once

#include "actors/net/socket_poller_io.hpp"
#include "router/sql/keeper/channel.hpp"
#include "router/sql/port/server_tls_io.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>

namespace troupe::sql {

struct link_environment {
  boost::asio::io_context* sockets = nullptr;
  actors::socket_poller* poller = nullptr;
  std::string user;
  std::string password;
  std::shared_ptr<const server_tls> tls; ///< Null: none.
  const sql::world* world = nullptr;
  const all_roles* roles = nullptr; ///< The current master and slaves of each group.

  /// Returns a function that makes the calling task test its condition again.
  std::function<std::function<void()>()> waker;

  /// Lets the calling task wait for a condition. Returns false after the deadline. A change of
  /// `roles` tests the condition too.
  std::function<bool(const std::function<bool()>&, duration)> wait;
};

/// Connects to the master of a replication group. Waits and throws as `world::connect` does.
/// @pre `environment` outlives the link.
[[nodiscard]] std::unique_ptr<server_link>
connect_link(const link_environment& environment, const std::string& group);

/// Like `connect_link`, but opens a streaming connection, to `slave` if one is given. The channel
/// calls `check_in`, which may be empty, often while it waits.
[[nodiscard]] std::unique_ptr<channel> connect_channel(
  const link_environment& environment, const std::string& group,
  const std::optional<actors::address>& slave, std::function<void()> check_in);

} // namespace troupe::sql
