/// The lists `allow` and `deny` of a route in the load balancer, which admit clients by IP address.
#pragma once

#include "actors/base/error.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

class address_rules {
public:
  /// Adds "10.0.0.1", "10.0.0.0/8", the same in IPv6, or "all" to `allow` (if `allows`) or `deny`.
  /// Fails with ec::invalid_config, also if the other list has the same network.
  [[nodiscard]] error add(const std::string& text, bool allows);

  enum class verdict : std::uint8_t { unknown, allowed, denied };

  /// Returns the verdict of the smallest network that contains `address`. Without such a network,
  /// returns `denied` if `allow` has entries, and otherwise `unknown`.
  [[nodiscard]] verdict judge(std::string_view address) const;

  [[nodiscard]] bool empty() const { return networks_.empty(); }

private:
  struct network {
    std::array<std::uint8_t, 16> first{}; // Addresses of IPv4 are mapped.
    unsigned prefix_bits = 0;
    bool allows = false;
  };

  std::vector<network> networks_; // Smaller ones first.
  bool allows_some_ = false;
};

} // namespace troupe::router::front
