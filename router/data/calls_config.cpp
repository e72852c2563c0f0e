#include "router/data/calls.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& data_calls_config::keys() {
  using c = data_calls_config;
  constexpr auto key = config_section<c>{"data"};
  static const auto result = std::vector{
    key(
      "calls_max", &c::calls_max, {1, 10'000'000},
      "Largest number of requests to shards that each data loop of the RESP port, or one "
      "actor, may have in progress. Further requests fail with 'busy'."),
    key(
      "bytes_max", &c::bytes_max, {kib(1), gib(64)},
      "The same limit in bytes of keys and values."),
    key(
      "request_max", &c::request_max, {kib(1), gib(64)},
      "Largest request to a shard. It becomes one record of the shard's log and travels "
      "to the slaves in one message, so it must be smaller than link.frame_bytes_max."),
    key(
      "retry_min", &c::retry_min, {1ms, 10s},
      "Pause before a request that a shard refused is sent again. The pause doubles with "
      "each further refusal, up to data.retry_max. Shorter finds a new master sooner and "
      "costs more requests."),
    key(
      "retry_max", &c::retry_max, {1ms, 1min},
      "Longest pause between two such attempts."),
    key(
      "resend_after", &c::resend_after, {10ms, 10min},
      "A write without an answer is sent again after this time, and a read after three "
      "times as long, because the answer may be lost. Shards execute a repeated write "
      "only once.")};
  return result;
}

error data_calls_config::validate() const {
  return first_error({
    check_ranges(keys(), *this),
    check_range("data.request_max", request_max, kib(1), bytes_max),
    check_range("data.retry_max", retry_max, retry_min, 1min),
  });
}

} // namespace troupe::router
