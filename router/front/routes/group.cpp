#include "router/front/routes/group.hpp"

#include "actors/base/text.hpp"
#include "router/balance/balancer.hpp"

#include <algorithm>

namespace troupe::router::front {

using namespace std::chrono_literals;

namespace {

// People write very long times to switch a limit off.
constexpr auto deadline_max = 24h * 36'500;

/// Lets a key accept its first word in any letter case.
config_key in_any_case(config_key key) {
  key.read = [read = key.read](config_set& all, std::string_view text) {
    const auto end = std::min(text.find(' '), text.size());
    return read(all, lower_case(text.substr(0, end)).append(text.substr(end)));
  };
  return key;
}

/// Lets a choice of strategies accept the names that the balancers have for calls.
config_key with_names_of_calls(config_key key) {
  key.read = [read = key.read](config_set& all, std::string_view text) {
    return read(all, name_in_routes(text));
  };
  return key;
}

} // namespace

std::string_view to_string(group_strategy x) {
  switch (x) {
    case group_strategy::round_robin:
      return "round_robin";
    case group_strategy::random:
      return "random";
    case group_strategy::least_connections:
      return "least_connections";
    case group_strategy::weighted_least_connections:
      return "weighted_least_connections";
    case group_strategy::fair:
      return "fair";
    case group_strategy::two_choices:
      return "two_choices";
    case group_strategy::hash:
      return "hash";
  }
  return "?";
}

std::string_view to_string(server_state x) {
  switch (x) {
    case server_state::ready:
      return "ready";
    case server_state::drain:
      return "drain";
    case server_state::maint:
      return "maint";
  }
  return "?";
}

std::string_view to_string(probe_kind x) {
  switch (x) {
    case probe_kind::none:
      return "none";
    case probe_kind::tcp:
      return "tcp";
    case probe_kind::http:
      return "http";
  }
  return "?";
}

std::string_view server_config::socket_path() const {
  const auto host = std::string_view{address.host};
  const auto is_socket = address.port == 0 && host.starts_with(unix_socket_prefix);
  return is_socket ? host.substr(unix_socket_prefix.size()) : std::string_view{};
}

std::string server_config::name() const {
  if (!socket_path().empty())
    return address.host;
  return shares_name ? to_string(address) + "/" + ip : to_string(address);
}

const std::vector<config_key>& group_config::keys() {
  using c = group_config;
  using strategy = group_strategy;
  constexpr auto key = config_section<c>{"group"};
  static const auto result = std::vector{
    in_any_case(with_names_of_calls(key.choice(
      "strategy", &c::strategy,
      {strategy::round_robin, strategy::random, strategy::least_connections,
       strategy::weighted_least_connections, strategy::fair, strategy::two_choices,
       strategy::hash},
      "How a server is chosen for a request."))),
    in_any_case(
      key("hash_key", &c::hash_key, "The part of a request that decides, for hash.")),
    key(
      "sticky_cookie", &c::sticky_cookie,
      "Name of the cookie that binds a client to its server."),
    key(
      "sticky_for", &c::sticky_for, {0ms, 24h * 3'650},
      "Life of the cookie. 0: until the browser ends."),
    in_any_case(key.choice(
      "probe", &c::probe, {probe_kind::none, probe_kind::tcp, probe_kind::http},
      "How the front probes the servers.")),
    key("probe_path", &c::probe_path, "The path that probes of HTTP ask for."),
    key("probe_host", &c::probe_host, "The Host of these requests."),
    key("probe_interval", &c::probe_interval, {100ms, 24h}, "Time between two probes."),
    key("probe_deadline", &c::probe_deadline, {10ms, 1h}, "Time limit of a probe."),
    key(
      "probe_fails", &c::probe_fails, {1, 1'000},
      "Failed probes in a row after which a server is down."),
    key(
      "probe_passes", &c::probe_passes, {1, 1'000},
      "Successful probes in a row after which it is up again."),
    key(
      "queue_max", &c::queue_max, {0, 1'000'000},
      "Requests that wait while all servers have requests_max."),
    key("queue_deadline", &c::queue_deadline, {1ms, 24h}, "Time limit for this waiting."),
    key(
      "kept_connections_max", &c::kept_connections_max, {0, 10'000},
      "Idle connections that are kept for each server. 0: each request has a new one."),
    key(
      "connect_deadline", &c::connect_deadline, {10ms, deadline_max},
      "Time limit for a connection to a server."),
    key(
      "send_deadline", &c::send_deadline, {10ms, deadline_max},
      "Time limit for each pause of a server in reading a request."),
    key(
      "read_deadline", &c::read_deadline, {10ms, deadline_max},
      "Time limit for the beginning of a response, and for each pause in it."),
    key(
      "lookup_interval", &c::lookup_interval, {100ms, deadline_max},
      "Time between two look-ups of a name."),
    key("tls", &c::tls, "Use TLS to the servers."),
    key("tls_name", &c::tls_name, "The name that their certificates must have."),
    key("tls_verify", &c::tls_verify, "Check their certificates."),
    key(
      "tls_verify_depth", &c::tls_verify_depth, {0, 100},
      "Most intermediate certificates in a chain."),
    key("tls_ca", &c::tls_ca, "The file with the authorities that sign them.")};
  return result;
}

const std::vector<config_key>& group_config::server_keys() {
  using c = server_config;
  constexpr auto key = config_section<c>{"server"};
  static const auto result = std::vector{
    key("weight", &c::weight, {1, 100'000}, "Its share of the requests."),
    key(
      "max_fails", &c::max_fails, {0, 1'000'000},
      "Failures within fail_timeout after which the server is down. 0: never."),
    key(
      "fail_timeout", &c::fail_timeout, {0ms, deadline_max},
      "How long failures count, and how long the server is then avoided. 0: never."),
    key(
      "slow_start", &c::slow_start, {0ms, 24h},
      "Time in which its share grows after it was down."),
    key(
      "requests_max", &c::requests_max, {0, 1'000'000},
      "Requests that it gets at a time. 0: no limit."),
    key("backup", &c::backup, "Use the server only while all others are down."),
    in_any_case(key.choice(
      "state", &c::state, {server_state::ready, server_state::drain, server_state::maint},
      "Whether it gets requests."))};
  return result;
}

} // namespace troupe::router::front
