/// Channels over sockets. They run on the loop of the node, as the keeper's tasks do.
#pragma once

#include "router/sql/moves/channel.hpp"
#include "router/sql/port/server_tls_io.hpp"

#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

namespace troupe::router {

struct sql_channel_environment {
  boost::asio::io_context* sockets = nullptr;
  std::string user{};
  std::string password{};
  std::shared_ptr<const sql_server_tls> tls{}; ///< Null: no TLS.
};

[[nodiscard]] sql_channel_opener sql_socket_channels(sql_channel_environment environment);

} // namespace troupe::router
