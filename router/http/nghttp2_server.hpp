/// The server's side of one HTTP/2 connection, on libnghttp2. Each stream is an `http_client`.
/// Does no I/O: the socket's owner calls `receive`, `take_output` and `tick`. An *exchange* is the
/// handler of one request. A stream's flow-control window reopens only for what its exchange has
/// taken. Exchanges never run within a callback of the library, so a request that is reset within
/// the same input does not begin. Not thread-safe. Source: RFC 9113.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/http/exchange.hpp"
#include "router/http/limits.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::router {

/// What the server needs of the connection that carries its bytes.
struct http2_peer {
  std::string address; ///< The client's address.
  bool is_encrypted = false;
  /// Asks for a call of `take_output`, which must come after this function has returned.
  std::function<void()> wake;
  /// Returns the value for the field Date. Null: none is added.
  std::function<std::string_view()> date{};
};

class http2_server : public noncopyable {
public:
  /// @pre `limits.http2` is set. `service` and `limits` outlive the result.
  [[nodiscard]] static std::unique_ptr<http2_server>
  make(http_service& service, const http_client_limits& limits, http2_peer peer);

  virtual ~http2_server() = default;

  /// Takes the next input, from the preface on.
  virtual void receive(std::string_view input, time_point now) = 0;

  /// Appends pending frames until `result` has `bytes_max`. Calls `wake` if it stops at that limit.
  virtual void take_output(std::size_t bytes_max, std::string& result) = 0;

  /// Call it periodically. Resets streams whose client takes too long, and calls `leave` when the
  /// connection is idle. Timeouts count from the first tick that sees the wait.
  virtual void tick(time_point now) = 0;

  /// Shuts down gracefully: sends GOAWAY twice, with a round trip between them, so that no request
  /// is lost. The connection ends after its last response.
  virtual void leave(time_point now) = 0;

  /// Ends all streams and the connection, with ENHANCE_YOUR_CALM and this reason.
  virtual void refuse(std::string_view why) = 0;

  /// Whether the session has ended, so that the caller must close the connection.
  [[nodiscard]] virtual bool is_over() const = 0;
  [[nodiscard]] virtual std::size_t stream_count() const = 0;
  /// Whether there are streams, and all of them may last as long as the client stays.
  [[nodiscard]] virtual bool is_endless() const = 0;
  /// The memory of all streams and their exchanges.
  [[nodiscard]] virtual std::size_t held_bytes() const = 0;
};

} // namespace troupe::router
