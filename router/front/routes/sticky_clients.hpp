/// Binds clients to servers with a cookie.
///
/// Its value is a hash of the server's name. So all nodes agree about it, and clients
/// learn nothing about the network behind the front.
#pragma once

#include "router/front/routes/group.hpp"
#include "router/http/head.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front {

class sticky_clients {
public:
  explicit sticky_clients(const front_group& config);

  /// Returns the server that the client of `x` is bound to.
  [[nodiscard]] std::optional<std::size_t> server_of(const request_head& x) const;

  /// Whether clients are bound at all.
  [[nodiscard]] bool enabled() const { return !cookie_.empty(); }

  /// Appends a field that binds the client. `encrypted`: browsers must not send the cookie
  /// without TLS.
  void append_cookie(std::size_t server, bool encrypted, std::string& result) const;

private:
  std::string cookie_;
  std::string attributes_;
  std::vector<std::string> values_; // By server.
};

} // namespace troupe::router::front
