#include "router/calls/config.hpp"

#include "router/balance/balancer.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& call_config::keys() {
  using c = call_config;
  constexpr auto key = config_section<c>{"call"};
  static const auto result = std::vector{
    key(
      "deadline", &c::deadline, {1ms, 24h},
      "Time limit of a service call, with all its attempts. Longer waits for slow "
      "providers; shorter frees the caller sooner."),
    key(
      "deadline_max", &c::deadline_max, {1ms, 24h},
      "Longest time limit that an HTTP or Redis client can ask for, unless that of the "
      "method is longer. Longer allows slow calls; shorter lets clients occupy providers "
      "for less time."),
    key.choice(
      "mode", &c::mode, {cluster_mode::failover, cluster_mode::failfast},
      "What to do when an attempt fails: failover tries another provider, failfast "
      "reports the error."),
    key(
      "retry_count", &c::retry_count, {0, 100},
      "Number of attempts after the first one."),
    key(
      "balancer", &c::balancer,
      "How a provider is chosen: random, round_robin, least_active, weighted_least_conn, "
      "shortest_response, p2c or consistent_hash. All of them respect weights. The "
      "names of strategies in routes, such as two_choices, are accepted too."),
    key(
      "calls_max", &c::calls_max, {1, 10'000'000},
      "Largest number of calls that one caller may have in progress. Further calls fail "
      "with 'busy'."),
    key(
      "slow_after", &c::slow_after, {1ms, 24h},
      "Calls that take longer are logged, with their trace id.")};
  return result;
}

error call_config::validate() const {
  if (auto known = find_balancer(balancer); !known)
    return invalid_setting("call.balancer", "is unknown: " + sentence_of(known.error()));
  return check_ranges(keys(), *this);
}

call_settings call_config::settings() const {
  return {
    .deadline = deadline,
    .mode = mode,
    .retry_count = retry_count,
    .balancer = balancer,
    .outbox_deadline = outbox_deadline};
}

const std::vector<config_key>& service_host_config::keys() {
  using c = service_host_config;
  constexpr auto key = config_section<c>{"service"};
  static const auto result = std::vector{
    key(
      "running_max", &c::running_max, {1, 10'000'000},
      "Largest number of calls that wait or run at one provider, open streams included. "
      "Further calls are refused at once, so that they can go to another provider."),
    key(
      "streams_max", &c::streams_max, {0, 10'000'000},
      "Largest number of streams that one provider sends at the same time. Keep it below "
      "service.running_max, so that streams leave room for other calls."),
    key(
      "warm_up", &c::warm_up, {0ms, 24h},
      "Time in which a provider's share of the calls grows to its full size after a start. "
      "Set it for services that are slow at first, for example because they fill a cache."),
    key(
      "retention", &c::retention, {1s, 24h},
      "How long a provider keeps the result of a call with a key, such as an HTTP request "
      "with the field Idempotency-Key. A repeat within this time gets the same result, a "
      "later one is executed again."),
    key(
      "keys_max", &c::keys_max, {1, 100'000'000},
      "Largest number of such calls that one provider remembers. Further ones are refused. "
      "Each takes some 200 bytes."),
    key(
      "result_bytes_max", &c::result_bytes_max, {kib(64), gib(16)},
      "Largest total size of their results. When it is reached, the oldest results are "
      "deleted; a repeat of such a call fails instead of being executed again."),
    key(
      "slow_after", &c::slow_after, {1ms, 24h},
      "Calls whose handler takes longer are logged, with their trace id.")};
  return result;
}

const std::vector<config_key>& routing_config::keys() {
  using c = routing_config;
  constexpr auto key = config_section<c>{"node"};
  static const auto result = std::vector{key(
    "tags", &c::tags,
    "Texts by which routing rules tell nodes apart, each written NAME=VALUE: "
    "[\"zone=west\", \"disk=ssd\"]. They apply to the services of the node and to the calls "
    "that it makes.")};
  return result;
}

error routing_config::validate() const {
  for (const auto& x : tags)
    if (const auto sign = x.find('='); sign == 0 || sign == std::string::npos)
      return invalid_setting(
        "node.tags", "has the element '" + x + "'; write it as NAME=VALUE");
  return {};
}

std::map<std::string, std::string, std::less<>> routing_config::tag_map() const {
  auto result = std::map<std::string, std::string, std::less<>>{};
  for (const auto& x : tags) {
    const auto sign = x.find('=');
    result[x.substr(0, sign)] = x.substr(sign + 1);
  }
  return result;
}

} // namespace troupe::router
