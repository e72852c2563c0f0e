/// Sends gRPC's health check to a server on this machine. It never blocks, and has no thread.
///
/// A server whose threads are all busy answers no check, but still speaks HTTP/2. So an unanswered
/// check is repeated on a new connection, whose greeting shows life. Pings would show the same, but
/// servers close connections that ping often. A server that knows that its code is stuck answers
/// with the trailer `troupe-code: blocked`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/run/local_address.hpp"
#include "apps/run/silence_watch.hpp"
#include "router/grpc/client/nghttp2_client.hpp"

#include <memory>
#include <string>

namespace troupe::apps {

class health_probe : public noncopyable {
public:
  /// `authority` is the server's HOST:PORT, and `interval` the time between two checks.
  health_probe(socket_address server, std::string authority, duration interval);
  ~health_probe();

  /// Reads what has arrived, and sends what is due.
  [[nodiscard]] server_sign look(time_point now);

private:
  void connect();
  void disconnect();
  void check(time_point now);
  [[nodiscard]] bool send();    // False if the connection has failed.
  [[nodiscard]] bool receive(); // Likewise.

  socket_address server_;
  std::string authority_;
  duration interval_;
  int socket_ = -1;
  std::unique_ptr<router::grpc::grpc_session> session_; // Null without a socket.
  std::shared_ptr<router::grpc::call> check_;           // Null between checks.
  std::string unsent_;
  time_point due_{}; // Of the next check, or of the answer to the open one.
  bool listens_ = false;
  bool is_blocked_ = false;
};

} // namespace troupe::apps
