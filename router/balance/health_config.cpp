#include "router/balance/health_config.hpp"

#include "actors/base/config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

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
