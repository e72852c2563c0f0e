/// The rows of the commands on channels. `router/redis/pubsub` executes them; only PUBLISH and
/// SPUBLISH in a transaction or script are evaluated here.
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/live_rows.hpp"

#include <array>

namespace troupe::router::redis {

namespace {

template <note_kind Kind>
std::string
publish_after_commit(const data_command& x, live_rows& rows, const bounds& most) {
  const auto message = note{Kind, rows.database().id, x.arguments[0], x.arguments[1]};
  rows.add_note(message);
  return integer_reply(
    most.listener != nullptr ? most.listener->receiver_count(message) : 0);
}

constexpr command_spec subscription_spec(
  std::string_view name, std::uint16_t number, int arity, key_positions keys,
  std::string_view since, std::string_view summary) {
  return {name,     command_id{number},
          arity,    "pubsub noscript loading stale",
          keys,     command_kind::connection,
          "pubsub", since,
          summary,  {}};
}

constexpr command_spec channel_query_spec(
  std::string_view name, std::uint16_t number, int arity, std::string_view since,
  std::string_view summary, std::string_view flags = "pubsub loading stale") {
  return {name,     command_id{number},
          arity,    flags,
          {},       command_kind::server,
          "pubsub", since,
          summary,  {}};
}

constexpr auto pubsub_subcommands = std::array{
  channel_query_spec(
    "pubsub|channels", 1107, -2, "2.8.0", "List the channels that have subscribers"),
  channel_query_spec(
    "pubsub|help", 1108, 2, "6.2.0", "Describe the subcommands", "loading stale"),
  channel_query_spec(
    "pubsub|numpat", 1109, 2, "2.8.0", "Count the patterns that have subscribers"),
  channel_query_spec(
    "pubsub|numsub", 1110, -2, "2.8.0", "Count the subscribers of channels"),
  channel_query_spec(
    "pubsub|shardchannels", 1111, -2, "7.0.0",
    "List the shard channels that have subscribers"),
  channel_query_spec(
    "pubsub|shardnumsub", 1112, -2, "7.0.0", "Count the subscribers of shard channels"),
};

constexpr auto pubsub_rows = std::array{
  subscription_spec(
    "psubscribe", 1100, -2, {}, "2.0.0",
    "Receive the messages of all channels that match patterns"),
  data_spec(
    "publish", 720, 3, "pubsub loading stale fast", {}, "pubsub", "2.0.0",
    "Send a message to the subscribers of a channel",
    &publish_after_commit<note_kind::message>),
  container_spec(
    "pubsub", 1101, "pubsub", "2.8.0", "Inspect channels and their subscribers",
    pubsub_subcommands),
  subscription_spec(
    "punsubscribe", 1102, -1, {}, "2.0.0", "End subscriptions to patterns"),
  data_spec(
    "spublish", 721, 3, "pubsub loading stale fast", one_key, "pubsub", "7.0.0",
    "Send a message to the subscribers of a shard channel",
    &publish_after_commit<note_kind::shard_message>),
  subscription_spec(
    "ssubscribe", 1103, -2, all_keys, "7.0.0", "Receive the messages of shard channels"),
  subscription_spec(
    "subscribe", 1104, -2, {}, "2.0.0", "Receive the messages of channels"),
  subscription_spec(
    "sunsubscribe", 1105, -1, all_keys, "7.0.0", "End subscriptions to shard channels"),
  subscription_spec(
    "unsubscribe", 1106, -1, {}, "2.0.0", "End subscriptions to channels"),
};

} // namespace

std::span<const command_spec> pubsub_commands() { return pubsub_rows; }

} // namespace troupe::router::redis
