#include "router/redis/pubsub/config.hpp"

namespace troupe::router::redis {

const std::vector<config_key>& pubsub_config::keys() {
  using namespace std::chrono_literals;
  using c = pubsub_config;
  constexpr auto key = config_section<c>{"pubsub"};
  static const auto result = std::vector{
    key(
      "confirm_deadline", &c::confirm_deadline, {10ms, 1min},
      "How long SUBSCRIBE, PUBLISH, and a script or transaction behind a PUBLISH wait for "
      "a node that does not answer. Later commands do "
      "not wait for it until it answers again. Shorter delays clients less when a node fails; "
      "longer closes fewer subscribers when a node is slow."),
    key(
      "poll_interval", &c::poll_interval, {10ms, 1h},
      "How often a blocked command reads its keys without being woken. It only matters when a "
      "wake-up was lost with a node. Shorter costs more reads."),
    key(
      "turn_deadline", &c::turn_deadline, {1ms, 1min},
      "How long a blocked client may take to fetch a new element, while later commands for its "
      "key wait. They wait four times as long at most. Shorter delays them less when the "
      "client's node hangs; longer keeps the order of Redis when that node is slow."),
    key(
      "subscriptions_max", &c::subscriptions_max, {1, 10'000'000},
      "Largest number of subscriptions of this node's clients, including the keys of blocked "
      "commands. Further subscriptions are refused, and further blocked commands only poll. "
      "Each channel costs about 200 bytes on every node."),
    key(
      "patterns_max", &c::patterns_max, {1, 1'000'000},
      "Largest number of different patterns of this node's clients. Each message is compared "
      "with the patterns of all nodes."),
    key(
      "names_max", &c::names_max, {kib(64), gib(4)},
      "Total size of the names in the subscriptions of this node's clients."),
    key(
      "subscriber_buffer_max", &c::subscriber_buffer_max, {kib(1), gib(4)},
      "Size of the waiting messages after which a subscriber is disconnected. Larger lets a "
      "subscriber pause for longer."),
    key(
      "buffers_max", &c::buffers_max, {kib(64), gib(64)},
      "The same for all subscribers of this node together. Beyond it, the one with the most "
      "waiting messages is disconnected."),
    key(
      "queue_max", &c::queue_max, {kib(64), gib(4)},
      "Size of the messages that may wait for one other node. From half of it on, PUBLISH "
      "waits. Beyond it, messages are dropped, and their subscribers are disconnected."),
    key(
      "close_on_loss", &c::close_on_loss,
      "Disconnects subscribers that may have missed a message, for example because another "
      "node has crashed. Without it they stay connected and notice nothing.")};
  return result;
}

} // namespace troupe::router::redis
