#include "router/balance/balance_config.hpp"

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

} // namespace troupe::router
