#include "router/calls/call_config.hpp"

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
    .deadline = deadline, .mode = mode, .retry_count = retry_count, .balancer = balancer};
}

} // namespace troupe::router
