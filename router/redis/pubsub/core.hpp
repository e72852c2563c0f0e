/// Routes the messages of Redis Pub/Sub, and the wake-ups of blocked clients, between all nodes.
/// A *topic* is a channel, pattern or key. Each node knows the topics that all others want (their
/// *interests*), and sends a message only there. Sessions between nodes begin on demand, so an
/// unused core sends nothing. A *line* is the queue of clients blocked at a key; a *turn* lets one
/// of them retry its command. A *note* is a message, notification or wake-up caused by a command.
/// A *set* is a namespace of 16 databases. Does no I/O. Not thread-safe; `pubsub_hub` locks it.
#pragma once

#include "actors/base/strong.hpp"
#include "router/redis/pubsub/peer.hpp"
#include "router/redis/pubsub/waiting_lines.hpp"
#include "router/redis/values/notes.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::router::redis {

/// Identifies a client of this node.
using listener_id = strong<struct pubsub_listener_tag, std::uint64_t>;

/// What a client is told, as bits.
enum class pubsub_signal : std::uint8_t {
  confirmed = 1, ///< Its `confirm`, `await_delivery` or `await_room` has ended.
  woken = 2,     ///< It has got a turn; call `take_turns`.
  look = 4,      ///< A blocked client must check its keys again.
  alarm = 8,     ///< The time of `remind` has come.
  lost = 16,     ///< It may have missed a message.
  unblock = 32,  ///< CLIENT UNBLOCK.
  unblock_with_error = 64,
};

class pubsub_core {
public:
  struct delivery {
    listener_id to;
    message_ptr what;
    std::optional<std::string> pattern{}; ///< The pattern that matched, if any.
  };

  /// What the caller must do, in this order. The member functions append to it.
  struct output {
    std::vector<delivery> deliveries;
    std::vector<std::pair<listener_id, pubsub_signal>> signals;
    std::size_t steps_left = pattern_steps_max; ///< The budget for pattern matching.
    // For statistics:
    std::size_t published_count = 0;
    std::size_t missed_turn_count = 0;
    /// Messages that another node wanted and will not get.
    std::size_t dropped_count = 0;
  };

  struct addressed_packet {
    node_id to;
    pubsub_packet what;
  };

  pubsub_core(const pubsub_config& config, node_id self, incarnation life);

  // -- clients

  /// Subscribes to all topics or to none. Returns the name of the setting that forbids it, or "".
  [[nodiscard]] std::string_view
  subscribe(listener_id who, std::span<const pubsub_topic> topics);
  void unsubscribe(listener_id who, std::span<const pubsub_topic> topics);

  /// Signals `confirmed` when all nodes that answer know the changes so far, and this node knows
  /// their interests; after `confirm_deadline` at the latest.
  void confirm(listener_id who, time_point now, output& out);

  /// Signals `confirmed` when the messages that have begun on this node so far, or on any node,
  /// have reached all nodes that answer; after `confirm_deadline` at the latest.
  void await_delivery(listener_id who, bool of_all_nodes, time_point now, output& out);

  /// Returns whether a message can be counted and queued now. If not, signals `confirmed` later.
  [[nodiscard]] bool await_room(listener_id who, time_point now);

  /// Sends a message to its subscribers on all nodes. Returns their number.
  std::int64_t publish(const message_ptr& x, time_point now, output& out);

  /// Publishes a line of MONITOR. If the queue to a node is half full, the monitors lose the line,
  /// so that they displace no messages.
  void show(std::uint32_t set, std::string line, output& out);

  /// Queues `who` in `lines` until `end_wait`. A lower `since_us` wakes earlier. It silently skips
  /// lines beyond `topic_name_bytes_max`, `subscriptions_max` or `names_max`.
  void wait(listener_id who, std::span<const pubsub_topic> lines, std::uint64_t since_us);
  void end_wait(listener_id who, output& out);

  /// Returns the keys at which the client has got a turn since the last call.
  [[nodiscard]] std::vector<std::string> take_turns(listener_id who);

  /// Sends a message to the clients of a node that wait at a topic.
  void tell_blocked(const waiting_lines::address& to, std::string_view text, output& out);

  /// Signals `alarm` at `at`, replacing the client's previous alarm. `time_point::max()`: never.
  void remind(listener_id who, time_point at);

  /// Forgets a client, with its subscriptions, lines and alarm.
  void close(listener_id who, output& out);

  // -- this node

  /// Delivers a committed note.
  void take(const note& x, time_point now, output& out);

  /// Reports a write's encoded notes before its commit, so that blocked clients get the next turns.
  void evaluated(slot in, std::string_view notes) { waiting_.evaluated(in, notes); }

  /// Gives the turns that earlier events have made due. `tick` does so too.
  void give_turns(time_point now, output& out);

  /// Reports an undelivered note whose write may still commit. Its subscribers get `lost`.
  void drop(const note& x, time_point now, output& out);

  /// Sets `notify-keyspace-events`. Ignores a version that is not newer.
  void set_events(const event_setting& x);

  /// Signals `look` to all blocked clients.
  void look_again(output& out);

  // -- packets, membership and links (connections) of other nodes; `life` counts a node's starts

  void received(const node_id& from, const pubsub_packet& x, time_point now, output& out);
  void
  member_is_present(const node_id& node, incarnation life, time_point now, output& out);
  void member_is_gone(const node_id& node, incarnation life, time_point now, output& out);
  void link_is_up(const node_id& node, time_point now);
  void link_is_down(const node_id& node, incarnation life, time_point now, output& out);

  /// The node has announced that it will leave. Its end then loses no messages.
  void leaves(const node_id& node);

  /// Advances time, and returns what to send.
  [[nodiscard]] std::vector<addressed_packet> tick(time_point now, output& out);

  /// When to call `tick`; may be `time_point::min()` or `max()`.
  [[nodiscard]] time_point wake_at() const;

  [[nodiscard]] const interest_table& interests() const { return info_.interests; }
  [[nodiscard]] const waiting_lines& waiting() const { return waiting_; }
  [[nodiscard]] std::int64_t receiver_count(const pubsub_topic& channel) const;
  /// The `notify-keyspace-events` of one set, and the event classes that any set publishes.
  [[nodiscard]] std::uint16_t event_flags(std::uint32_t set) const;
  [[nodiscard]] std::uint16_t wanted_events() const { return wanted_events_; }
  [[nodiscard]] std::size_t subscription_count() const { return subscription_count_; }

private:
  struct listener {
    std::set<pubsub_topic> subscriptions;
    bool is_confirmed = false;    // It relies on getting all messages.
    bool has_unconfirmed = false; // It has subscribed since the last `confirmed`.
    std::set<pubsub_topic> lines;
    std::uint64_t since_us = 0;
    std::vector<std::string> turns;
    bool wakes_next = false;   // It has got the wake-ups of its whole line.
    std::uint64_t barrier = 0; // The `barrier::number` that the client waits for.
    time_point alarm = time_point::max();
  };

  struct barrier {
    listener_id who;
    std::uint64_t number = 0;
    std::uint64_t change = 0;
    time_point deadline;
  };

  using peer_query = std::pair<node_id, std::uint64_t>;

  struct delivery_wait {
    std::variant<listener_id, peer_query> who{};
    std::vector<std::pair<node_id, pubsub_peer::progress>> due{};
    time_point deadline;
  };

  struct peer_record {
    pubsub_peer exchange;
    bool is_member = false;
    bool leaves = false;
    std::set<listener_id> passed_over{}; // Confirmed before this peer knew of them.
  };

  struct readiness {
    bool knows_all = true;
    bool has_room = true;
    std::uint64_t confirmed_change = 0;
  };

  using place = std::pair<std::uint64_t, listener_id>; // In a line: `since_us` first.

  [[nodiscard]] bool fits(std::size_t count, std::size_t bytes) const;
  void enter(const pubsub_topic& x, place at);
  void leave(const pubsub_topic& x, place at);
  void tell_interest(const pubsub_topic& x, const std::set<place>& by);
  [[nodiscard]] std::vector<message_ptr> messages_of(const note& x) const;
  void deliver(const message_ptr& x, const interest_table::match& to, output& out);
  void wake(const note& x, output& out);
  void wake_here(const pubsub_message& x, output& out);
  void lose(const node_id& node, const pubsub_topic& x, output& out);
  void lose(listener_id who, output& out);
  void lose_all(output& out);

  peer_record& peer_of(const node_id& node);
  void connect_all(time_point now);
  void forward(
    const message_ptr& x, std::span<const interest_table::match> matches, output& out);
  void apply(const node_id& from, const pubsub_batch& x, output& out);
  void session_ended(const node_id& node, peer_record& x, bool was_orderly, output& out);
  void give_up(const node_id& node, peer_record& x, time_point now, output& out);
  [[nodiscard]] readiness readiness_of_peers() const;
  void pass(const barrier& x, output& out);
  void open_barriers(time_point now, output& out);

  [[nodiscard]] delivery_wait
  begin_delivery_wait(bool needs_answers, time_point now) const;
  void answer_after_delivery(
    const node_id& node, std::uint64_t delivery_request, time_point now);
  [[nodiscard]] bool try_to_end(const delivery_wait& x, time_point now, output& out);
  void end_delivery_waits(time_point now, output& out);
  void forget_delivery_requests_of(const node_id& node);

  pubsub_config config_;
  pubsub_info info_;
  waiting_lines waiting_;
  std::uint16_t wanted_events_ = 0;

  std::map<listener_id, listener> listeners_;
  std::map<pubsub_topic, std::set<place>> local_;
  std::size_t subscription_count_ = 0;
  std::size_t pattern_count_ = 0;
  std::size_t name_bytes_ = 0;
  std::set<std::pair<time_point, listener_id>> alarms_;

  std::deque<barrier> confirmations_; // Ascending by change and by deadline.
  std::deque<barrier> publishers_;
  std::uint64_t last_barrier_ = 0;
  std::vector<delivery_wait> delivery_waits_; // Ascending by deadline.

  std::map<node_id, peer_record> peers_;
  session_mark last_mark_;
  bool has_published_ = false;
};

/// Returns the channel of a note of PUBLISH or SPUBLISH.
[[nodiscard]] pubsub_topic channel_of(const note& message);

} // namespace troupe::router::redis
