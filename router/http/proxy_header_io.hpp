/// Reads the header of the PROXY protocol, with which a proxy names the client at the
/// beginning of a connection. Source: haproxy.org, proxy-protocol.txt, versions 1 and 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

struct proxy_header {
  enum class state : std::uint8_t { partial, complete, rejected };
  state is = state::partial; ///< Partial: parse again when more input has arrived.
  std::size_t bytes = 0;     ///< The length of a complete header.
  std::string client{};      ///< The client's IP address. Empty if the header names none.
};

/// Parses the header at the start of `input`. Longer ones than 1 KiB are rejected.
[[nodiscard]] proxy_header parse_proxy_header(std::string_view input);

} // namespace troupe::router
