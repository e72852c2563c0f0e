/// The packets that nodes exchange for Redis Pub/Sub and blocking commands. A *line* is the queue
/// of the clients that are blocked at a key. A *set* is a namespace of 16 databases.
/// docs/internals/formats/pubsub.md describes the exchange.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// For SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE and blocking commands. The numbers are sent between nodes.
enum class topic_kind : std::uint8_t { channel = 1, pattern, shard_channel, key };

/// What clients subscribe to or wait for.
struct pubsub_topic {
  topic_kind kind = topic_kind::channel;
  std::uint32_t scope = 0; ///< The index of a set of databases. Of a key: its database.
  std::string name{};
  /// Only for a key: identifies the blocked command (`place_in_line`), or in troupe 0.3 its line.
  std::string line{};

  [[nodiscard]] std::size_t bytes() const { return 64 + name.size() + line.size(); }
  friend auto operator<=>(const pubsub_topic&, const pubsub_topic&) = default;
};

// Wake-up texts: retry, or CLIENT UNBLOCK. With any other text, a blocked command reads its keys.
inline constexpr auto wake_for_turn = std::string_view{"turn"};
inline constexpr auto wake_with_timeout = std::string_view{"timeout"};
inline constexpr auto wake_with_error = std::string_view{"error"};

/// Carries the lines of MONITOR for a set of databases. It is a shard channel, which nodes of 0.3
/// accept and no subscribed pattern matches. Of all rights, only `*` covers its name.
[[nodiscard]] inline pubsub_topic monitor_topic(std::uint32_t set) {
  return {topic_kind::shard_channel, set, "\x01\x02\x03"};
}

/// How many clients of one node subscribe to a topic or wait for it.
struct topic_interest {
  std::uint32_t count = 0;
  /// Only for a key: the wall time at which the first client began to wait.
  std::uint64_t since_us = 0;

  friend bool operator==(const topic_interest&, const topic_interest&) = default;
};

struct interest_change {
  pubsub_topic of;
  topic_interest now;
};

/// A message for a channel, or a wake-up for a line.
struct pubsub_message {
  pubsub_topic to;
  std::string text{};
  bool is_sure = false; ///< For troupe 0.3: retry without reading the key first.

  [[nodiscard]] std::size_t bytes() const { return to.bytes() + text.size(); }
};

using message_ptr = std::shared_ptr<const pubsub_message>;

/// `notify-keyspace-events` of a set of databases.
struct event_setting {
  std::uint32_t set = 0;
  std::uint16_t flags = 0;   ///< See `event_flags.hpp`.
  std::uint64_t version = 0; ///< Of its stored entry; the higher version wins.
};

/// The unit that is acknowledged and resent. The receiver applies the members in this order.
struct pubsub_batch {
  std::uint64_t number = 0; ///< From 1 in each session.
  std::vector<event_setting> settings{};
  std::vector<interest_change> interests{};
  bool is_complete = false; ///< The receiver now knows all interests of the sender.
  std::vector<message_ptr> messages{};
  std::vector<pubsub_topic> lost{}; ///< Their subscribers may have missed a message.
  bool has_lost_any = false;        ///< Any subscriber may have missed a message.
  bool has_more = false;            ///< Further messages are queued.
  /// Not 0: report with this number when the messages that are queued now have arrived.
  std::uint64_t delivery_request = 0;
  /// The last `delivery_request` whose messages have arrived, or 0.
  std::uint64_t answer = 0;
};

/// One side's id of a session between two nodes. Later sessions have greater marks.
struct session_mark {
  std::uint64_t incarnation = 0; ///< Counts the node's starts. 0: no mark.
  std::uint64_t number = 0;

  friend auto operator<=>(const session_mark&, const session_mark&) = default;
};

struct pubsub_packet {
  session_mark from;
  session_mark to;         ///< The receiver's mark, as far as the sender knows it.
  std::uint64_t acked = 0; ///< The last batch that the sender has applied.
  std::shared_ptr<const pubsub_batch> batch{}; ///< May be null.
};

} // namespace troupe::router::redis
