/// The address of a TCP endpoint, written `host:port` or `[ipv6]:port`.
#pragma once

#include "actors/base/error.hpp"

#include <compare>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

namespace troupe::actors {

struct address {
  std::string host;
  std::uint16_t port = 0;

  friend auto operator<=>(const address&, const address&) = default;
};

/// Parses `host:port` or `[ipv6]:port`. Port 0 is valid; a listener then chooses a free
/// one. Fails with ec::invalid_argument.
[[nodiscard]] expected<address> parse_address(std::string_view text);

[[nodiscard]] std::string to_string(const address& x);

/// Parse and print an address in a setting. Empty text stands for an address without a host.
[[nodiscard]] error read_value(std::string_view text, address& result);
[[nodiscard]] std::string print_value(const address& x);

std::ostream& operator<<(std::ostream& out, const address& x);

} // namespace troupe::actors
