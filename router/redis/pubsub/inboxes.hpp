/// Bounded queues of the Pub/Sub messages and wake-ups that Redis connections have not yet taken.
/// Subscribers share the bytes of a message. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/redis/pubsub/core.hpp"

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <span>
#include <vector>

namespace troupe::router::redis {

/// What a connection takes from its inbox. *Signals* are flags such as "woken" or "lost a message".
struct pubsub_mail {
  unsigned signals = 0; ///< Bits of `pubsub_signal`.
  std::vector<pubsub_core::delivery> messages{};
  bool has_more = false; ///< Further messages remain in the inbox.

  [[nodiscard]] bool has(pubsub_signal x) const {
    return (signals & static_cast<unsigned>(x)) != 0;
  }
};

class pubsub_inboxes : public noncopyable {
public:
  explicit pubsub_inboxes(const pubsub_config& config) : config_{config} {}
  ~pubsub_inboxes() = default;

  /// Creates an inbox. `wake` is called for the first message or signal since the last `take`.
  void open(listener_id who, std::function<void()> wake);
  void close(listener_id who) { inboxes_.erase(who); }

  /// Queues each message for its receiver. An inbox that overflows loses all its messages, and gets
  /// `pubsub_signal::lost`. Returns the number of inboxes that have overflowed. Each is limited by
  /// `subscriber_buffer_max`; above `buffers_max` in total, the largest ones overflow.
  [[nodiscard]] std::size_t add(std::span<pubsub_core::delivery> all);

  /// Raises a signal. Returns false if the inbox is missing or has lost messages before.
  bool signal(listener_id who, pubsub_signal x);

  /// Takes all signals, and messages until their size reaches `room_bytes`.
  [[nodiscard]] pubsub_mail take(listener_id who, std::size_t room_bytes);

  [[nodiscard]] std::size_t bytes() const { return bytes_; } ///< Size of all inboxes.

private:
  /// Counts a message in `bytes_` until its last receiver has taken it.
  class charge;

  struct entry {
    pubsub_core::delivery what;
    std::shared_ptr<charge> paid;
  };

  struct inbox {
    std::function<void()> wake;
    std::list<entry> entries{};
    std::size_t bytes = 0;
    unsigned signals = 0;
    bool is_woken = false;
    bool has_lost = false;
  };

  static void ring(inbox& x);
  static void signal(inbox& to, pubsub_signal x);

  pubsub_config config_;
  std::size_t bytes_ = 0; // Before the inboxes, whose charges change it when they end.
  std::map<listener_id, inbox> inboxes_;
};

} // namespace troupe::router::redis
