/// The configuration of a group of backend servers in the load balancer, an `upstream` in nginx.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"
#include "router/front/routes/request_key.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// How a group chooses a server. All respect the weights.
enum class group_strategy : std::uint8_t {
  round_robin,
  random,
  least_connections,          ///< The fewest requests in progress.
  weighted_least_connections, ///< The fewest requests, and then the fewest idle connections.
  fair,                       ///< The shortest expected response time.
  two_choices,                ///< The better one of two random servers.
  hash,                       ///< Always the same server for a part of the request.
};

[[nodiscard]] std::string_view to_string(group_strategy x);

enum class server_state : std::uint8_t {
  ready,
  drain, ///< Gets only the clients that are bound to it by a cookie.
  maint, ///< Gets no requests.
};

[[nodiscard]] std::string_view to_string(server_state x);

enum class probe_kind : std::uint8_t { none, tcp, http }; ///< Active health checks.

[[nodiscard]] std::string_view to_string(probe_kind x);

/// The prefix of a host that names a Unix socket. The port of such an address is 0.
inline constexpr auto unix_socket_prefix = std::string_view{"unix:"};

struct server_config {
  actors::address address;
  std::uint32_t weight = 1;    ///< At least 1.
  std::uint32_t max_fails = 1; ///< Failures until the server is down. 0: never.
  /// How long failures count, and how long the server is then avoided.
  std::chrono::milliseconds fail_timeout{10'000};
  std::chrono::milliseconds slow_start{0}; ///< Ramp-up time after being down.
  std::uint32_t requests_max = 0;          ///< Concurrent requests. 0: no limit.
  bool backup = false;                     ///< Used only when all others are down.
  server_state state = server_state::ready;
  bool may_be_unknown = false; ///< Accept the server even if DNS lacks its name.

  // The load balancer makes one copy of a server for each address of its name (server_names.hpp).
  std::string ip{};         ///< Empty for a Unix socket, and if the name is unknown.
  bool shares_name = false; ///< The name has further addresses.
  bool is_unusable = false; ///< Always counts as down, as with an unknown name.

  /// Empty if the server has no Unix socket.
  [[nodiscard]] std::string_view socket_path() const;

  /// For people, metrics and cookies: "app:80", or "app:80/10.0.0.1" if it shares its name.
  [[nodiscard]] std::string name() const;

  friend bool operator==(const server_config&, const server_config&) = default;
};

struct group_config {
  group_strategy strategy = group_strategy::round_robin;
  request_key hash_key{}; ///< What `group_strategy::hash` hashes.
  std::vector<server_config> servers;

  /// The settings for self-registering servers, without an address. None: the group accepts none.
  std::optional<server_config> registered{};

  std::string sticky_cookie; ///< The cookie that binds clients to a server. Empty: none.
  std::chrono::milliseconds sticky_for{0}; ///< Cookie life. 0: the browser session.

  probe_kind probe = probe_kind::none;
  std::string probe_path = "/";
  std::string probe_host; ///< The Host header of HTTP probes.
  std::chrono::milliseconds probe_interval{5'000};
  std::chrono::milliseconds probe_deadline{2'000};
  std::uint32_t probe_fails = 3;  ///< Failures in a row that take a server down.
  std::uint32_t probe_passes = 2; ///< Successes in a row that bring it back.

  /// Requests that wait while all servers have `requests_max`, and how long they do.
  std::uint32_t queue_max = 1'000;
  std::chrono::milliseconds queue_deadline{10'000};

  /// Idle connections kept per server. More of them save the server work, but cost it memory.
  std::uint32_t kept_connections_max = 64;

  std::chrono::milliseconds connect_deadline{2'000};
  std::chrono::milliseconds send_deadline{60'000}; ///< An inactivity timeout.
  std::chrono::milliseconds read_deadline{60'000}; ///< An inactivity timeout.

  std::chrono::milliseconds lookup_interval{30'000}; ///< Between DNS look-ups.

  bool tls = false;
  std::string tls_name{}; ///< For SNI and verification. Empty: the host of each server.
  bool tls_verify = true;
  std::uint32_t tls_verify_depth = 100;
  std::string tls_ca{}; ///< A PEM file. Empty: the authorities of the system.

  friend bool operator==(const group_config&, const group_config&) = default;

  /// The settings of a group in the routes file, and those of each server besides its address.
  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] static const std::vector<config_key>& server_keys();
};

} // namespace troupe::router::front
