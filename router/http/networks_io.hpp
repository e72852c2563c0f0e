/// A set of IP addresses and networks, and the clients behind them.
#pragma once

#include "actors/base/error.hpp"
#include "router/http/head.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/ip/address.hpp>

namespace troupe::router {

class network_set {
public:
  /// Adds "10.0.0.1", "10.0.0.0/8" or the same of IPv6. Fails with ec::invalid_config.
  [[nodiscard]] error add(const std::string& text);

  /// False for what is no IP address.
  [[nodiscard]] bool contains(std::string_view address) const;

private:
  struct network {
    boost::asio::ip::address_v6 first; // Addresses of IPv4 are mapped.
    unsigned prefix_bits = 0;
  };
  std::vector<network> all_;
};

/// Returns the client that has sent `x`: `peer`, or if that is one of the `proxies`, the last
/// address in X-Forwarded-For that is none of them, or without such a field, X-Real-IP.
[[nodiscard]] std::string_view
client_behind(const network_set& proxies, std::string_view peer, const request_head& x);

/// Returns what one client can have: an address of IPv4, or a network of 64 bits of IPv6.
/// @pre `address` is an IP address.
[[nodiscard]] std::string network_of(const std::string& address);

} // namespace troupe::router
