/// The TCP connections at the floating address, and what the next holder needs to end them.
///
/// A client that only waits for input never notices that its node has lost power. So the holder
/// tells the other nodes of its connections, and its successor sends each client a *tickle ACK*: a
/// segment with wrong sequence numbers. The client answers with the right ones (RFC 9293, 3.10.7.4),
/// and the successor's kernel, which does not know the connection, resets it. Samba's CTDB does
/// the same.
#pragma once

#include "actors/base/time.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct client_connection {
  std::uint16_t port = 0; ///< The node's.
  std::string client;     ///< An IP address.
  std::uint16_t client_port = 0;
  bool is_handshake = false; ///< Not in the text.

  friend auto operator<=>(const client_connection&, const client_connection&) = default;
};

/// Returns lines of "PORT CLIENT CLIENT_PORT...", in which neighbours of `all` share a line. Omits
/// the last connections if the text would be longer than `bytes_max`.
[[nodiscard]] std::string
print_connections(const std::vector<client_connection>& all, std::size_t bytes_max);

/// How long to wait after such a text was shared, so that a long one is sent less often.
[[nodiscard]] duration pause_after(std::string_view text);

/// Reads such a text, and skips what it does not understand.
[[nodiscard]] std::vector<client_connection> read_connections(std::string_view text);

/// Returns the TCP header of a tickle ACK. `from` and `to` are the 4 or 16 bytes of IP addresses.
[[nodiscard]] std::string
tickle_ack(const client_connection& x, std::string_view from, std::string_view to);

} // namespace troupe::router
