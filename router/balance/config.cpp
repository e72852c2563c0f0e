#include "router/balance/config.hpp"

#include "actors/base/config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& balance_config::keys() {
  using c = balance_config;
  constexpr auto key = config_section<c>{"balance"};
  static const auto result = std::vector{
    key(
      "compared_max", &c::compared_max, {2, compared_limit},
      "Balancers that compare providers look at all of them up to this number, and at as "
      "many random ones if there are more. Larger finds better ones, smaller costs less."),
    key(
      "equal_within", &c::equal_within, {0, 10},
      "For shortest_response: response times that differ by less than this share are "
      "equal. Larger spreads calls better, smaller prefers fast providers more."),
    key(
      "failure_cost", &c::failure_cost, {0, 1'000'000},
      "For p2c: a provider that fails all calls counts as this many times slower."),
    key(
      "virtual_nodes", &c::virtual_nodes, {1, 10'000},
      "For consistent_hash: points on the ring for each provider of weight 100. More make "
      "the shares more even and cost memory."),
    key(
      "load_bound", &c::load_bound, {0, 1'000},
      "For consistent_hash: a provider with more than this many times its share of the "
      "active calls passes further ones on. Larger keeps more keys in their place, smaller "
      "evens out the load; 0 means no bound."),
    key(
      "rotation_max", &c::rotation_max, {1, 1'000'000},
      "For round_robin: longest order of providers before it repeats. Shares are exact if "
      "the weights, divided by their common factor, add up to no more than this."),
    key(
      "newest_share", &c::newest_share, {0.001, 1},
      "Share of the newest answer in the averages of response time and failures. Larger "
      "follows changes faster, smaller ignores single bad answers."),
    key(
      "remembered", &c::remembered, {10ms, 24h},
      "Without an answer for this long, the averages of a provider count as unknown. "
      "Shorter tries slow providers again more often.")};
  return result;
}

const std::vector<config_key>& health_config::keys() {
  using c = health_config;
  constexpr auto key = config_section<c>{"health"};
  static const auto result = std::vector{
    key(
      "failures_in_row", &c::failures_in_row, {1, 1'000'000},
      "A provider is ejected after this many failures without an answer between them. "
      "Smaller finds dead providers sooner, larger forgives short faults."),
    key(
      "failure_ratio", &c::failure_ratio, {0.01, 1},
      "A provider is ejected when at least this share of its calls fail."),
    key(
      "slow_factor", &c::slow_factor, {1.1, 1'000'000},
      "A provider is ejected when its response time for a method is this many times the "
      "median of all providers for that method, and longer than health.slow_min."),
    key(
      "slow_min", &c::slow_min, {0ms, 24h},
      "No provider is ejected for a response time below this."),
    key(
      "answers_min", &c::answers_min, {1, 1'000'000},
      "Answers needed to judge failures, and the response time of a method. Fewer finds "
      "trouble sooner, more avoids ejecting a provider for bad luck."),
    key(
      "interval", &c::interval, {1ms, 1h},
      "Time between two comparisons of all providers of a service."),
    key(
      "ejection", &c::ejection, {1ms, 24h},
      "Time until an ejected provider is tried again. It doubles after each failed trial."),
    key(
      "ejection_max", &c::ejection_max, {1ms, 24h},
      "Longest time between two trials, and so until a repaired provider is noticed."),
    key(
      "trials", &c::trials, {1, 1'000},
      "Single calls in a row that an ejected provider must answer to be used again."),
    key(
      "ejected_max", &c::ejected_max, {0, 1},
      "Largest share of the providers that may be ejected at once. Larger avoids more "
      "failures, smaller leaves more capacity when the measurements are wrong."),
    key(
      "slow_start", &c::slow_start, {0ms, 24h},
      "Time in which the share of calls grows from 0 to the weight after a provider has "
      "recovered. Longer is gentler to providers with cold caches.")};
  return result;
}

error health_config::validate() const {
  if (auto wrong = check_ranges(keys(), *this))
    return wrong;
  return check_range("health.ejection_max", ejection_max, ejection, 24h);
}

} // namespace troupe::router
