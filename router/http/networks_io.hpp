/// Matches IP addresses against networks such as 10.0.0.0/8, and finds the real address of an HTTP
/// client behind trusted proxies.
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

  /// Whether `address` is in one of the networks. False if it is not an IP address.
  [[nodiscard]] bool contains(std::string_view address) const;

private:
  struct network {
    boost::asio::ip::address_v6 first; // Addresses of IPv4 are mapped.
    unsigned prefix_bits = 0;
  };
  std::vector<network> all_;
};

/// The header field in which trusted proxies report the client's address.
struct address_source {
  /// In lower case. Empty: X-Forwarded-For, recursively, or without that field, X-Real-IP.
  /// "proxy_protocol": no field.
  std::string field{};
  bool is_recursive = false; ///< Skips the proxies at the end of the list.
};

/// Returns the client that has sent `x`: `peer`, or if that is one of the `proxies`, the last
/// address in the field. Reads the field as the realip module of nginx does.
[[nodiscard]] std::string client_behind(
  const network_set& proxies, std::string_view peer, const request_head& x,
  const address_source& source = {});

/// Formats `x`. Returns 1.2.3.4 for ::ffff:1.2.3.4, which is how an IPv6 port sees an IPv4 client.
[[nodiscard]] std::string address_text(const boost::asio::ip::address& x);

/// Returns what counts as one client: an IPv4 address itself, or the /64 prefix of an IPv6 address.
/// @pre `address` is an IP address.
[[nodiscard]] std::string network_of(const std::string& address);

} // namespace troupe::router
