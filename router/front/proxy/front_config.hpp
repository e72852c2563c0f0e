/// The settings of the HTTP load balancer (*front*): the section `front` of the node's config file.
/// Routes and groups of backend servers are in a file of their own (docs/proxy/using.md).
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
  actors::address listen{};     ///< For HTTP. Empty: none.
  actors::address tls_listen{}; ///< For HTTPS. Empty: none.
  std::vector<actors::address> more_listen{};
  std::vector<actors::address> more_tls_listen{};
  std::uint32_t loops = 0; ///< Threads. 0: one for each core, at most 32.
  bool http2 = true;
  std::uint32_t http2_streams_max = 128;   ///< For each connection.
  bool allow_root = true;                  ///< The process may run as root.
  std::vector<std::string> certificates{}; ///< PEM files, or certbot folders.
  std::chrono::milliseconds certificates_interval{10'000}; ///< Checks them for changes.
  std::string routes{};     ///< The routes file, used until `front set` stores rules.
  std::string access_log{}; ///< A path. Empty: no log.
  std::vector<std::string> trusted_proxies{}; ///< Networks trusted for X-Forwarded-*.
  bool proxy_protocol = false;       ///< Trusted proxies send a PROXY protocol header.
  std::string real_ip_field{};       ///< The header in which they name the client.
  bool real_ip_recursive = false;    ///< Skips trusted proxies at the end of that header.
  bool trust_forwarded_proto = true; ///< Routes believe their X-Forwarded-Proto.
  std::size_t connections_max = 20'000;       ///< Clients, of all ports and threads.
  std::chrono::milliseconds idle_max{75'000}; ///< Closes idle connections.
  std::chrono::milliseconds client_deadline{30'000}; ///< For headers, and each stall.
  byte_size header_max = kib(32);                    ///< All headers of a request.
  byte_size header_line_max{};                       ///< 0: only `header_max` applies.
  bool strict_heads = false; ///< Rejects headers that nginx rejects or reads otherwise.
  byte_size buffer_max = gib(1);       ///< Disk space for all buffered bodies.
  byte_size cache_max = mib(128);      ///< Memory of the response cache.
  double recorded_ratio = 1;           ///< The sampling ratio of traces that begin here.
  std::vector<registration> servers{}; ///< Backends that this node announces to all.

  /// Whether the node has a front at all.
  [[nodiscard]] bool is_on() const {
    return !listen.host.empty() || !tls_listen.host.empty();
  }

  /// Returns the number of threads to run on `core_count` cores.
  [[nodiscard]] std::size_t loops_for(std::size_t core_count) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::front
