#include "router/front/routes/rules.hpp"

#include "router/balance/balancer.hpp"

#include <limits>

namespace troupe::router {

using namespace std::chrono_literals;

namespace {

// A call is kept in memory as a whole.
constexpr auto service_body_max = mib(1);

/// Lets a choice of strategies accept the names that the balancers have for calls.
config_key with_names_of_calls(config_key key) {
  key.read = [read = key.read](config_set& all, std::string_view text) {
    return read(all, name_in_routes(text));
  };
  return key;
}

} // namespace

std::string_view to_string(front_strategy x) {
  switch (x) {
    case front_strategy::round_robin:
      return "round_robin";
    case front_strategy::random:
      return "random";
    case front_strategy::least_connections:
      return "least_connections";
    case front_strategy::weighted_least_connections:
      return "weighted_least_connections";
    case front_strategy::fair:
      return "fair";
    case front_strategy::two_choices:
      return "two_choices";
    case front_strategy::hash:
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

const std::vector<config_key>& front_group::keys() {
  using c = front_group;
  using strategy = front_strategy;
  constexpr auto key = config_section<c>{"group"};
  static const auto result = std::vector{
    with_names_of_calls(key.choice(
      "strategy", &c::strategy,
      {strategy::round_robin, strategy::random, strategy::least_connections,
       strategy::weighted_least_connections, strategy::fair, strategy::two_choices,
       strategy::hash},
      "How a server is chosen for a request.")),
    key("hash_key", &c::hash_key, "The part of a request that decides, for hash."),
    key(
      "sticky_cookie", &c::sticky_cookie,
      "Name of the cookie that binds a client to its server."),
    key(
      "sticky_for", &c::sticky_for, {0ms, 24h * 3'650},
      "Life of the cookie. 0: until the browser ends."),
    key.choice(
      "probe", &c::probe, {probe_kind::none, probe_kind::tcp, probe_kind::http},
      "How the front probes the servers."),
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
      "Idle connections that are kept for each server."),
    key(
      "connect_deadline", &c::connect_deadline, {10ms, 10min},
      "Time limit for a connection to a server."),
    key(
      "send_deadline", &c::send_deadline, {10ms, 24h},
      "Time limit for each pause of a server in reading a request."),
    key(
      "read_deadline", &c::read_deadline, {10ms, 24h},
      "Time limit for the beginning of a response, and for each pause in it.")};
  return result;
}

const std::vector<config_key>& front_group::server_keys() {
  using c = front_server;
  constexpr auto key = config_section<c>{"server"};
  static const auto result = std::vector{
    key("address", &c::address, "Host and port."),
    key("weight", &c::weight, {1, 100'000}, "Its share of the requests."),
    key(
      "max_fails", &c::max_fails, {0, 1'000'000},
      "Failures within fail_timeout after which the server is down. 0: never."),
    key(
      "fail_timeout", &c::fail_timeout, {10ms, 24h},
      "How long failures count, and how long the server is then avoided."),
    key(
      "slow_start", &c::slow_start, {0ms, 24h},
      "Time in which its share grows after it was down."),
    key(
      "requests_max", &c::requests_max, {0, 1'000'000},
      "Requests that it gets at a time. 0: no limit."),
    key("backup", &c::backup, "Use the server only while all others are down."),
    key.choice(
      "state", &c::state, {server_state::ready, server_state::drain, server_state::maint},
      "Whether it gets requests.")};
  return result;
}

std::uint64_t front_route::body_bytes_max() const {
  if (body_max.bytes > 0)
    return body_max.bytes;
  return service.empty() ? std::numeric_limits<std::uint64_t>::max()
                         : service_body_max.bytes;
}

const std::vector<config_key>& front_route::keys() {
  using c = front_route;
  constexpr auto key = config_section<c>{"route"};
  // Members of a member.
  const auto limit = [](
                       std::string_view name, std::uint32_t client_limits_config::*member,
                       std::string_view about) {
    auto result = config_key{.section = "route", .name = name};
    result.kind = key_kind::number;
    result.about = about;
    result.read = [member](config_set& all, std::string_view text) {
      return troupe::read_value(text, all.of<c>().limits.*member);
    };
    result.print = [member](const config_set& all) {
      return troupe::print_value(all.of<c>().limits.*member);
    };
    return result;
  };
  static const auto result = std::vector{
    key("host", &c::host, "The host of the request."),
    key("group", &c::group, "The group that answers."),
    key("service", &c::service, "The service that answers."),
    key("method", &c::method, "The method of the service."),
    key(
      "attached_fields", &c::attached_fields,
      "Fields of the request that the service gets as attachments."),
    key("body_max", &c::body_max, {kib(0), gib(1'024)}, "Largest body of a request."),
    key("directory", &c::directory, "The folder with the files to send."),
    key("redirect", &c::redirect, "The URL to redirect to."),
    key(
      "redirect_status", &c::redirect_status, {301, 308}, "The status of the redirect."),
    key("new_prefix", &c::new_prefix, "Replaces the prefix."),
    key("new_path", &c::new_path, "Replaces the path that an expression matches."),
    key("https_only", &c::https_only, "Redirects clients without TLS to https."),
    limit(
      "rate_max", &client_limits_config::rate_max,
      "Requests of a client address in a second."),
    limit(
      "burst_max", &client_limits_config::burst_max, "Requests above that rate at once."),
    limit(
      "active_max", &client_limits_config::active_max,
      "Requests of a client address at a time.")};
  return result;
}

} // namespace troupe::router
