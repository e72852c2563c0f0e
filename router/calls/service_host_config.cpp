#include "router/calls/service_host_config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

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

} // namespace troupe::router
