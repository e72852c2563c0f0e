/// The client's side of one HTTP/2 connection to a gRPC server, on libnghttp2.
/// It has no I/O. Each call ends exactly once. A call counts as not executed only if its request
/// has not left, or if the server says so, with REFUSED_STREAM or with GOAWAY.
/// Not thread-safe. Source: RFC 9113, section 8.7.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/grpc/client/call.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

class grpc_session : public noncopyable {
public:
  /// Creates a session. `wake` must schedule a call of `take_output` for after its own return.
  [[nodiscard]] static std::unique_ptr<grpc_session>
  make(std::string authority, std::size_t message_bytes_max, std::function<void()> wake);

  /// Cancels the calls that are left.
  virtual ~grpc_session() = default;

  /// Sends the call on a new stream. @pre `takes_calls()`
  virtual void start(std::shared_ptr<call> x, time_point now) = 0;
  virtual void receive(std::string_view input) = 0; ///< Takes bytes from the socket.
  /// Appends pending frames until `result` has `bytes_max`. Calls `wake` if it stops at that limit.
  virtual void take_output(std::size_t bytes_max, std::string& result) = 0;
  /// Ends the calls whose deadlines have passed.
  virtual void tick(time_point now) = 0;
  /// Sends a PING. Servers close connections that ping often, so if no response has come since the
  /// last ping, this retires the connection instead and returns false.
  virtual bool ping() = 0;
  /// Reports that the connection is lost, which ends all calls.
  virtual void lost(std::string_view why) = 0;

  [[nodiscard]] virtual bool takes_calls() const = 0;
  /// Whether the connection is below the server's limit of concurrent streams.
  [[nodiscard]] virtual bool has_room() const = 0;
  /// Whether the server has sent its settings, and so speaks HTTP/2.
  [[nodiscard]] virtual bool is_greeted() const = 0;
  /// Whether the connection is draining without a fault, as after a GOAWAY without an error.
  [[nodiscard]] virtual bool is_retired() const = 0;
  [[nodiscard]] virtual bool is_over() const = 0; ///< The socket can be closed.
};

} // namespace troupe::router::grpc
