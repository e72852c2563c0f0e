#include "router/entities/config.hpp"

#include <algorithm>

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& entity_config::keys() {
  using c = entity_config;
  constexpr auto key = config_section<c>{"entity"};
  static const auto result = std::vector{
    key(
      "retention", &c::retention, {1s, 24h},
      "Time for which an entity recognises a call that a client repeats. Longer covers clients "
      "that retry late, and costs a row for each message and each call with a key in that time. "
      "Messages, timers and jobs count once whatever the value."),
    key(
      "replies_bytes_max", &c::replies_bytes_max, {byte_size{256}, mib(1)},
      "Size of the row with an entity's recent replies, which each of its writes contains. It "
      "has room for one caller for each 256 bytes. Further replies get a row each, which is "
      "slower. Larger suits entities with very many callers."),
    key(
      "idle_after", &c::idle_after, {10ms, 24h},
      "An entity without calls leaves the memory after this time. Longer saves reading its "
      "state again, shorter saves memory."),
    key(
      "bytes_max", &c::bytes_max, {mib(1), gib(64)},
      "Memory for the states of a service's entities on a node. Beyond it, those that were "
      "not called for the longest time leave the memory."),
    key(
      "waiting_max", &c::waiting_max, {1, 1'000'000},
      "Calls that may wait for one entity; further ones fail as busy. Larger survives longer "
      "peaks and failovers, smaller tells callers sooner."),
    key(
      "timers_max", &c::timers_max, {1, 100'000},
      "Timers that one entity may have; a method that sets more fails. Each change of a "
      "timer writes about 20 bytes and the name of each timer of its entity."),
    key(
      "exceptions_max", &c::exceptions_max, {1, 1'000'000},
      "An entity whose methods throw this many exceptions in a row is refused for a while. "
      "The repeats of one call count once."),
    key(
      "refuse_for", &c::refuse_for, {1ms, 24h},
      "Time for which such an entity refuses calls. Afterwards, one more exception refuses "
      "it again."),
  };
  return result;
}

const std::vector<config_key>& outbox_config::keys() {
  using c = outbox_config;
  constexpr auto key = config_section<c>{"outbox"};
  static const auto result = std::vector{
    key(
      "deadline", &c::deadline, {10ms, 1h},
      "Time limit of one attempt to deliver a message that an entity has stored."),
    key(
      "retry_after", &c::retry_after, {10ms, 1h},
      "Pause before the second attempt. It doubles with each further one."),
    key(
      "retry_after_max", &c::retry_after_max, {10ms, 24h},
      "Longest pause between two attempts. Shorter delivers sooner after a long failure, "
      "longer spares the services that fail."),
    key(
      "call_retention", &c::call_retention, {1s, 365 * 24h},
      "How long a failed call of a service with cluster=failback is repeated. Afterwards it is "
      "set aside."),
    key(
      "failing_max", &c::failing_max, {10ms, 365 * 24h},
      "How long a message is repeated whose method throws an exception or fails for good. "
      "Afterwards it is set aside. Time in which the receiver is down or busy does not count. "
      "Shorter lets later messages go on sooner, longer outlasts more trouble of a receiver. "
      "Keep it above service.retention, for which a provider remembers a failure."),
    key(
      "missing_max", &c::missing_max, {10ms, 365 * 24h},
      "The same for a message whose method the providers lack, or whose call a rule forbids. "
      "Longer leaves more time to upgrade the service or to change the rule."),
    key(
      "failed_retention", &c::failed_retention, {1s, 365 * 24h},
      "How long a message that was set aside is kept. Longer leaves more time to retry it, "
      "shorter needs less disk space."),
    key(
      "alert_after", &c::alert_after, {1s, 365 * 24h},
      "Age of a waiting message that raises the alert messages_waiting. Shorter warns sooner, "
      "longer stays quiet while a service restarts."),
    key(
      "under_way_max", &c::under_way_max, {1, 100'000},
      "Messages of one shard that are delivered to one service at the same time. Larger is faster "
      "if the services answer slowly, smaller protects them."),
    key(
      "messages_max", &c::messages_max, {10, 10'000'000},
      "Messages of one shard in the memory of its master. More of them wait on disk."),
    key("bytes_max", &c::bytes_max, {mib(1), gib(16)}, "Memory for these messages."),
  };
  return result;
}

duration outbox_config::pause_after(std::uint32_t failures) const {
  auto result = duration{retry_after};
  for (auto i = 1U; i < failures && result < retry_after_max; ++i)
    result *= 2;
  return std::min(result, duration{retry_after_max});
}

} // namespace troupe::router
