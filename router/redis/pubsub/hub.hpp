/// The thread-safe wrapper of `pubsub_core`, a node's routing logic for Redis Pub/Sub and blocking
/// commands. Connections, shard masters and the Pub/Sub actor call the core under one lock, so a
/// local message takes no detour. Only the actor sends packets and has timers; the hub wakes it on
/// demand. Masters use the `note_reader` interface to report *notes*: the messages, notifications
/// and wake-ups that commands cause. A *set* is a namespace of 16 databases.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/redis/pubsub/core.hpp"
#include "router/redis/pubsub/inboxes.hpp"
#include "router/redis/pubsub/sentinel_channels.hpp"
#include "router/redis/values/notes.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

namespace troupe::router::redis {

struct pubsub_metrics {
  explicit pubsub_metrics(metrics_registry& registry);

  gauge& subscriptions;
  gauge& buffered_bytes;
  counter& published;
  counter& delivered;
  counter& dropped; ///< Messages that did not fit into the queue to a node.
  counter& wakeups;
  counter& missed_turns; ///< Times that a master stopped waiting for a blocked client.
  counter& closed_slow;  ///< Subscribers disconnected for their backlog.
  counter& closed_lost;  ///< Subscribers disconnected after a possible message loss.
};

/// Asks to store a set's `notify-keyspace-events` in the catalog, the replicated cluster metadata.
struct event_request {
  std::uint32_t set = 0;
  std::uint16_t flags = 0;
  std::function<void(const error&)> done;
};

class pubsub_hub final : public note_reader {
public:
  /// The locked core, with the arguments that its functions take.
  struct access {
    pubsub_core& core;
    time_point now;
    pubsub_core::output& out;
  };

  /// What the actor must do.
  struct turn_output {
    std::vector<pubsub_core::addressed_packet> packets;
    std::vector<event_request> event_requests;
    time_point wake_at = time_point::max(); ///< When to call `turn` again.
  };

  /// @pre `clock` and `metrics` outlive the hub.
  pubsub_hub(
    const pubsub_config& config, node_id self, incarnation life,
    const actors::node_clock& clock, metrics_registry& metrics);

  [[nodiscard]] std::uint16_t wanted_events() const override { return wanted_events_; }
  [[nodiscard]] std::int64_t receiver_count(const note& message) const override;
  void take(std::string_view notes) override;
  void dropped(std::string_view notes) override;
  [[nodiscard]] const awaited_keys* awaited() const override {
    return &core_.waiting().awaited();
  }
  void evaluated(slot in, std::string_view notes) override;
  [[nodiscard]] bool must_wait(const upcoming_use& x) const override;
  [[nodiscard]] bool must_yield(std::int64_t waiter, std::string_view key) const override;

  /// Whether a client of any node may have sent MONITOR for this set. Takes no lock.
  [[nodiscard]] bool is_monitored(std::uint32_t set) const {
    return ((monitored_sets_ >> (set % 64)) & 1U) != 0;
  }

  /// Calls `event(access)`, and performs its output. `event` must not call the hub.
  template <class Event>
  void use(Event event) {
    auto lock = std::unique_lock{mutex_};
    auto out = pubsub_core::output{};
    const auto now = clock_->now();
    event(access{core_, now, out});
    core_.give_turns(now, out);
    perform(out, lock);
  }

  /// Returns `read(core)`.
  template <class Read>
  [[nodiscard]] auto ask(Read read) const {
    const auto lock = std::lock_guard{mutex_};
    return read(core_);
  }

  /// Creates a client's inbox. `wake` is called for new messages or signals, with the lock held.
  [[nodiscard]] listener_id open(std::function<void()> wake);
  /// Call it once for each `open`. Ends the client's subscriptions, waits and calls of `wake`.
  void close(listener_id who);
  /// Takes all signals from the inbox, and messages until their size reaches `room_bytes`.
  [[nodiscard]] pubsub_mail take_mail(listener_id who, std::size_t room_bytes);

  /// Returns a new id for a blocked command (`place_in_line::waiter`).
  [[nodiscard]] std::int64_t next_waiter() { return ++last_waiter_; }

  /// Calls `done` once the responsive nodes have exchanged subscriptions; on any thread, unlocked.
  void when_confirmed(std::function<void()> done);

  /// Like `when_confirmed`, but waits until messages published here (or on all nodes) have arrived.
  void when_delivered(bool of_all_nodes, std::function<void()> done);

  void store_events(event_request x); ///< Passes the request to the actor.

  /// Registers the actor. `call` runs with the lock held, and must schedule a call of `turn`.
  void attach(std::function<void()> call);

  /// Drops the function of `attach`, and all callbacks that refer to connections.
  void release();

  /// For the actor: like `use`, and then advances time. `event` may be empty.
  [[nodiscard]] turn_output turn(const std::function<void(access)>& event);

  [[nodiscard]] const pubsub_config& config() const { return config_; }
  [[nodiscard]] const actors::node_clock& clock() const { return *clock_; }
  [[nodiscard]] peer_ports& ports() { return ports_; }

private:
  /// Performs the core's output, and releases `lock`.
  void perform(pubsub_core::output& out, std::unique_lock<std::mutex>& lock);
  void call_actor();

  const pubsub_config config_;
  const actors::node_clock* clock_;
  pubsub_metrics metrics_;
  peer_ports ports_;
  std::atomic<std::int64_t> last_waiter_;

  // Copies of the core's state, so that masters need no lock while nobody listens.
  std::atomic<std::uint16_t> wanted_events_ = 0;
  std::atomic<std::uint64_t> monitored_sets_ = 0;
  std::atomic<bool> has_waiters_ = false;

  mutable std::mutex mutex_; // Guards all members below.
  pubsub_core core_;
  pubsub_inboxes inboxes_;
  listener_id last_listener_;
  std::map<listener_id, std::function<void()>> tasks_; // The callbacks of `when_...`.
  std::vector<event_request> event_requests_;          // At most one for each connection.
  std::function<void()> call_actor_;
  time_point next_turn_ = time_point::max();
};

} // namespace troupe::router::redis
