/// Runs an `http2_server` on the socket of an `http_connection`.
///
/// The output of a turn leaves in one system call. While the socket accepts no more, input waits,
/// too, so a client that does not read cannot make answers pile up.
#pragma once

#include "router/http/nghttp2_server.hpp"

#include <memory>
#include <string_view>

namespace troupe::router {

class http_connection;

class http2_connection {
public:
  explicit http2_connection(http_connection& owner);

  /// Takes the first input.
  void start(std::string_view input);
  void receive(std::string_view input);
  void tick();
  void leave();
  [[nodiscard]] bool is_endless() const { return server_->is_endless(); }

  /// Sends what there is, at the end of this turn.
  void wake();

private:
  void flush();

  http_connection& owner_;
  bool is_admitted_ = false;
  bool is_woken_ = false;
  std::unique_ptr<http2_server> server_;
};

} // namespace troupe::router
