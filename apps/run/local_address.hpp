/// Finds the addresses of this machine at which a server can listen.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"

#include <cstdint>
#include <optional>

#include <sys/socket.h>

namespace troupe::apps {

struct socket_address {
  sockaddr_storage bytes{};
  socklen_t size = 0;

  [[nodiscard]] sockaddr* get() { return reinterpret_cast<sockaddr*>(&bytes); }
};

/// This machine's address on the way to `peer`, and `port`, or a free one for 0. Fails with
/// ec::in_use if something listens there.
[[nodiscard]] expected<actors::address>
address_for_server(const actors::address& peer, std::uint16_t port);

/// Resolves `x`. None unless it is an address of this machine.
[[nodiscard]] std::optional<socket_address> find_local(const actors::address& x);

/// Whether a socket listens at `x`, so that no other can.
[[nodiscard]] bool is_in_use(socket_address x);

} // namespace troupe::apps
