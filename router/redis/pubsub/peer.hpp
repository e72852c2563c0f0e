/// Reliable, ordered delivery of Redis Pub/Sub to one other node: sessions, batches and resends.
/// One batch is under way at a time, and all that happens meanwhile goes into the next one. So
/// a link that breaks for a moment loses nothing. Nothing is sent before the first `connect` or
/// packet, and no timer runs while all is acknowledged.
/// A *session* lasts until a side restarts or gives up; a `session_mark` is one side's id for it.
/// Does no I/O. docs/internals/formats/pubsub.md has the rules.
#pragma once

#include "actors/base/backoff.hpp"
#include "actors/base/time.hpp"
#include "router/redis/pubsub/config.hpp"
#include "router/redis/pubsub/interest_table.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace troupe::router::redis {

/// What a node tells all others.
struct pubsub_info {
  node_id self;
  interest_table interests{}; ///< Which nodes want which channels, patterns and keys.
  /// `notify-keyspace-events` for each set (namespace) of databases.
  std::map<std::uint32_t, event_setting> settings{};
  /// Grows with each change of its own interests or the settings.
  std::uint64_t change = 1;
};

class pubsub_peer {
public:
  /// What `received` has found in a packet.
  struct arrival {
    /// A session has begun. Forget the peer's interests, and call `changed` for all own ones.
    bool has_begun = false;
    bool has_restarted = false; ///< The previous session was with an earlier process.
    bool has_confirmed = false; ///< `confirmed_change` has grown.
    /// The batch to apply. Null: there is none, or it is a repeat.
    const pubsub_batch* batch = nullptr;
  };

  /// Running totals of `add` and `ask_for_delivery`, over all sessions.
  struct progress {
    std::uint64_t messages = 0;
    std::uint64_t delivery_requests = 0;
  };

  pubsub_peer(const pubsub_config& config, session_mark own)
      : config_{config}, own_{own} {}

  /// Begins a session, unless there is one or an attempt has failed a short time ago.
  void connect(time_point now);

  /// Handles a packet from the peer. The caller must act on the result.
  [[nodiscard]] arrival received(const pubsub_packet& x);

  /// Ends the session or the attempt to begin one.
  /// @param next greater than all earlier marks
  void give_up(session_mark next, time_point now);

  /// Reports that the peer may be reachable again, which ends the back-off.
  void reachable(time_point now);

  /// Reports that this node's subscribers of `x` (its *interest*) have changed.
  void changed(const pubsub_topic& x);
  void settings_changed() { has_new_settings_ = true; }

  /// Queues a message. Returns false if the queue is full or the peer cannot be reached.
  [[nodiscard]] bool add(message_ptr x);

  /// Tells the peer that the subscribers of a topic may have missed a message.
  void lose(const pubsub_topic& x) { lost_.insert(x); }
  void lose_any() { has_lost_any_ = true; } ///< Like `lose`, for all topics.

  /// Asks the peer to report, by its `answer_delivered`, when all that it has queued has arrived.
  void ask_for_delivery();
  void answer_delivered(std::uint64_t delivery_request) {
    answer_ = std::max(answer_, delivery_request);
  }

  /// What `add` and `ask_for_delivery` have accepted so far.
  [[nodiscard]] progress sent() const { return sent_; }

  /// Whether all up to `x`, a result of `sent`, is acknowledged or answered, or its session ended.
  [[nodiscard]] bool has_settled(progress x) const {
    return settled_.messages >= x.messages
           && settled_.delivery_requests >= x.delivery_requests;
  }

  /// Advances time, and returns what to send.
  [[nodiscard]] std::optional<pubsub_packet>
  next_packet(const pubsub_info& info, time_point now);

  /// When to call `next_packet`; may be `time_point::min()` or `max()`.
  [[nodiscard]] time_point wake_at() const;

  [[nodiscard]] bool is_open() const { return phase_ == phase::open; }
  [[nodiscard]] std::uint64_t incarnation() const { return theirs_.incarnation; }

  /// Whether commands wait for this peer: it is expected to answer.
  [[nodiscard]] bool is_awaited() const {
    return !is_silent_ && (phase_ == phase::connecting || phase_ == phase::open);
  }
  /// Whether all of the peer's subscriptions have arrived in this session.
  [[nodiscard]] bool knows_interests() const { return knows_interests_; }
  /// Whether the peer's last batch said that further messages are queued.
  [[nodiscard]] bool had_more() const { return had_more_; }
  [[nodiscard]] bool has_room() const {
    return queue_bytes_ < config_.queue_max.bytes / 2;
  }

  /// The last `pubsub_info::change` that the peer has applied.
  [[nodiscard]] std::uint64_t confirmed_change() const { return confirmed_change_; }

private:
  enum class phase : std::uint8_t { idle, connecting, open, absent };

  void begin(session_mark theirs);
  void clear_session();
  void ask(time_point now);
  [[nodiscard]] bool is_asking() const {
    return phase_ == phase::connecting || under_way_;
  }
  [[nodiscard]] bool has_news() const;
  void make_batch(const pubsub_info& info);

  pubsub_config config_;
  phase phase_ = phase::idle;
  session_mark own_;
  session_mark theirs_;
  time_point reconnect_at_; // While it is absent.

  // For the next batch:
  bool has_new_settings_ = false;
  std::set<pubsub_topic> changed_;
  std::deque<message_ptr> queue_;
  std::size_t queue_bytes_ = 0;
  std::set<pubsub_topic> lost_; // At most the peer's interests.
  bool has_lost_any_ = false;
  std::uint64_t delivery_request_ = 0;
  std::uint64_t answer_ = 0;

  progress sent_;
  progress settled_;

  std::shared_ptr<const pubsub_batch> under_way_;
  std::uint64_t change_under_way_ = 0;
  std::uint64_t confirmed_change_ = 0;
  std::uint64_t sent_count_ = 0;
  time_point silent_at_;
  time_point repeat_at_;
  // A link loses packets only when it breaks or its queue is full.
  backoff pauses_{std::chrono::milliseconds{250}, std::chrono::seconds{2}};
  bool is_silent_ = false;

  std::uint64_t received_count_ = 0;
  bool owes_answer_ = false;
  bool knows_interests_ = false;
  bool had_more_ = false;
};

} // namespace troupe::router::redis
