/// The settings of the load balancer. `keys()` describes them. Routes and groups of servers are in
/// a file of their own (docs/proxy/using.md).
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "router/front/routes/registration.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router::front {

struct config {
  actors::address listen{};
  actors::address tls_listen{};
  std::vector<actors::address> more_listen{};
  std::vector<actors::address> more_tls_listen{};
  std::uint32_t loops = 0;
  bool http2 = true;
  std::uint32_t http2_streams_max = 128;
  bool allow_root = true;
  std::vector<std::string> certificates{};
  std::chrono::milliseconds certificates_interval{10'000};
  std::string routes{};
  std::string access_log{};
  std::vector<std::string> trusted_proxies{};
  bool proxy_protocol = false;
  std::string real_ip_field{};
  bool real_ip_recursive = false;
  bool trust_forwarded_proto = true;
  std::size_t connections_max = 20'000;
  std::chrono::milliseconds idle_max{75'000};
  std::chrono::milliseconds client_deadline{30'000};
  byte_size header_max = kib(32);
  byte_size header_line_max{};
  bool strict_heads = false;
  byte_size buffer_max = gib(1);
  byte_size cache_max = mib(128);
  double recorded_ratio = 1;
  std::vector<registration> servers{};

  /// Whether the node has a front at all.
  [[nodiscard]] bool is_on() const {
    return !listen.host.empty() || !tls_listen.host.empty();
  }

  /// The number of threads if the process can keep so many cores busy.
  [[nodiscard]] std::size_t loops_for(std::size_t core_count) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::front
