/// A site (virtual host) of the load balancer: hosts and ports that share routes and a certificate.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router::front {

/// The port at which a request has arrived.
struct entrance {
  std::uint16_t port = 0;
  bool is_encrypted = false;
};

struct site_ports {
  bool http = true;                     ///< All ports without TLS.
  bool https = true;                    ///< All ports with TLS.
  std::vector<std::uint16_t> numbers{}; ///< Further ports of the site.

  friend bool operator==(const site_ports&, const site_ports&) = default;
};

struct site_tls {
  /// Gets the certificate by ACME (`tls = "auto"`). Then no host of the site is a pattern.
  bool is_automatic = false;

  /// Paths of PEM files on each node. Both empty: the site names none.
  std::string certificate{};
  std::string key{}; ///< Empty: the file of the certificate has it.

  [[nodiscard]] std::vector<std::string> paths() const {
    return key.empty() || key == certificate ? std::vector{certificate}
                                             : std::vector{certificate, key};
  }

  friend bool operator==(const site_tls&, const site_tls&) = default;
};

struct site {
  /// In lower case: "shop.example", "*.example", "www.*". Or "~" and a regular expression.
  std::vector<std::string> hosts;
  bool is_default = false; ///< Also gets the requests for hosts that no site has.
  site_ports ports{};
  site_tls tls{};

  friend bool operator==(const site&, const site&) = default;
};

} // namespace troupe::router::front
