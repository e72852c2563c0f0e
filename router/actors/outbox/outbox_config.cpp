#include "router/actors/outbox/outbox_config.hpp"

#include "router/calls/config.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

using namespace std::chrono_literals;

namespace {

/// Lets the key of the deadline note that it is set, also if to its default.
config_key noting_deadline(config_key x) {
  x.read = [read = std::move(x.read)](config_set& all, std::string_view text) {
    auto why = read(all, text);
    if (!why) {
      all.of<outbox_config>().has_deadline = true;
      all.of<call_config>().outbox_deadline = all.of<outbox_config>().deadline;
    }
    return why;
  };
  return x;
}

} // namespace

const std::vector<config_key>& outbox_config::keys() {
  using c = outbox_config;
  constexpr auto key = config_section<c>{"outbox"};
  static const auto result = std::vector{
    noting_deadline(key(
      "deadline", &c::deadline, {10ms, 1h},
      "Time limit of one attempt to deliver a message that an entity has stored. Unless it is "
      "set, a message to a service without entities has 5 minutes. The option delivery of a "
      "method and 'service set' replace it.")),
    key(
      "retry_after", &c::retry_after, {10ms, 1h},
      "Pause before the second attempt. It doubles with each further one."),
    key(
      "retry_after_max", &c::retry_after_max, {10ms, 24h},
      "Longest pause between two attempts. Shorter delivers sooner after a long failure, "
      "longer spares the services that fail."),
    key(
      "call_retention", &c::call_retention, {1s, 365 * 24h},
      "How long a failed call of a service with cluster=failback is retried. Afterwards it "
      "becomes a dead letter."),
    key(
      "failing_max", &c::failing_max, {10ms, 365 * 24h},
      "How long a message is retried whose method throws an exception or fails for good. "
      "Afterwards it becomes a dead letter. Time in which the receiver is down or busy does not "
      "count. Shorter lets later messages go on sooner, longer outlasts more trouble of a "
      "receiver. The give_up_after of a method replaces it."),
    key(
      "missing_max", &c::missing_max, {10ms, 365 * 24h},
      "The same for a message whose method the providers lack, or whose call a rule forbids. "
      "Longer leaves more time to upgrade the service or to change the rule."),
    key(
      "failed_retention", &c::failed_retention, {1s, 365 * 24h},
      "How long a dead letter is kept. Longer leaves more time to retry it, "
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
    storage::or_automatic(
      &c::wanted_bytes_max,
      key.bytes(
        "bytes_max", &c::wanted_bytes_max, {mib(1), gib(16)},
        "Memory for these messages. With auto, the shards that a node leads share one part of "
        "limits.memory, and each gets 256 KiB to 16 MiB.")),
  };
  return result;
}

outbox_config outbox_config::following(
  const storage::memory_plan& plan, std::size_t shard_count) const {
  const auto share = std::clamp<std::size_t>(
    plan.entity_bytes / 2 / std::max<std::size_t>(shard_count, 1), kib(256).bytes,
    mib(16).bytes);
  auto result = *this;
  result.bytes_max = byte_size{storage::size_or(wanted_bytes_max, share)};
  return result;
}

std::optional<duration> outbox_config::own_deadline() const {
  if (has_deadline || deadline != outbox_config{}.deadline)
    return deadline;
  return std::nullopt;
}

duration outbox_config::pause_after(std::uint32_t failures) const {
  auto result = duration{retry_after};
  for (auto i = 1U; i < failures && result < retry_after_max; ++i)
    result *= 2;
  return std::min(result, duration{retry_after_max});
}

} // namespace troupe::router
