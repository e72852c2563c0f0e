#include "router/entities/outbox_config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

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
      "given up, with a warning in the log."),
    key(
      "under_way_max", &c::under_way_max, {1, 100'000},
      "Messages of one shard that are delivered at the same time. Larger is faster if the "
      "services answer slowly, smaller protects them."),
    key(
      "messages_max", &c::messages_max, {10, 10'000'000},
      "Messages of one shard in the memory of its master. More of them wait on disk."),
    key("bytes_max", &c::bytes_max, {mib(1), gib(16)}, "Memory for these messages."),
  };
  return result;
}

error outbox_config::validate() const { return check_ranges(keys(), *this); }

} // namespace troupe::router
