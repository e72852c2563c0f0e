/// Opens a TCP connection to a node: resolves its name, and tries the addresses until a deadline.
/// The remaining time is split among the remaining addresses, so a name whose first address is dead
/// still connects. Everything but the constructor runs on the event loop's thread.
#pragma once

#include "actors/net/asio_name_lookup.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/tcp/asio_residents.hpp"
#include "cluster/tcp/asio_stream.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

namespace troupe::cluster {

struct tcp_dial_request {
  actors::address where;
  actors::dial_id id; ///< Repeated in the reply to `owner`.
  duration deadline;
  actors::dial_owner owner;         ///< The actor that gets `connected` or `dial_failed`.
  actors::connection_id connection; ///< The id for the connection, if there will be one.
  tcp_stream_config connections;    ///< The settings of the new connection.
};

/// One attempt to connect. `home` supplies the event loop, and calls `stop` at shutdown.
class tcp_dial final : public io_resident, public std::enable_shared_from_this<tcp_dial> {
public:
  tcp_dial(std::shared_ptr<io_residents> home, tcp_dial_request order);

  void start();
  void stop() override; ///< Cancels the attempt without telling the owner.

private:
  using error_code = boost::system::error_code;

  void resolved(const actors::lookup_result& result);
  void try_next();
  void on_connect(std::size_t step, error_code code);
  void on_timeout();
  void wait(std::chrono::steady_clock::duration time);
  void succeed();
  void fail(error why);
  void finish();

  std::shared_ptr<io_residents> home_;
  tcp_dial_request order_;
  actors::name_query name_;
  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer timer_;
  std::chrono::steady_clock::time_point due_;
  std::vector<boost::asio::ip::tcp::endpoint> targets_; // The next one is the last.
  error last_failure_;   // Why the previous address has failed.
  std::size_t step_ = 0; // Answers that belong to an earlier step are stale.
  bool finished_ = false;
};

} // namespace troupe::cluster
