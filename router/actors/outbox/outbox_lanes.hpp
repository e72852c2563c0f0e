/// The in-memory window on one shard's outbox: the durable queue of messages that entities
/// (persistent actors) send. `outbox_queue` uses it to deliver them in order.
///
/// A *lane* has the messages that must arrive one after the other: those from one entity to
/// another, the events of one entity that are not yet split into one message per subscriber, or its
/// events for one entity. Every other message is a lane of its own.
///
/// If memory is short, a lane keeps its first messages and records where the gap begins. Memory is
/// shared evenly between services, then between their entities. Failing messages are evicted first.
///
/// Does no I/O. Not thread-safe. Cost: O(log messages), and `make_room` O(messages log messages)
/// each time that it frees a sixteenth of the memory.
#pragma once

#include "router/actors/outbox/attempt_history.hpp"
#include "router/actors/outbox/delivery_turns.hpp"
#include "router/actors/outbox/outbox_reading.hpp"
#include "router/actors/outbox/outgoing_message.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

struct stored_message {
  message_place where;
  std::string bytes;         ///< An encoded `outgoing_message`.
  std::uint64_t version = 0; ///< The version of the row.
};

class outbox_lanes {
public:
  /// Sorts after every message. As a bound, it means that no message is missing.
  static constexpr auto behind_all
    = message_order{std::numeric_limits<std::uint64_t>::max(), 0};

  /// The most messages of a lane that are sent together, as one *burst*.
  static constexpr std::size_t burst_max = 128;

  struct lane;

  /// One message in memory.
  struct entry {
    message_place where;
    outgoing_message what;     ///< See `has_outcome`.
    bool readable = true;      ///< False: `what` could not be decoded.
    std::uint64_t version = 0; ///< The version of the row.
    message_order order{};
    std::size_t bytes = 0; ///< Estimated memory use.
    time_point since;      ///< When it was loaded into memory.
    lane* in = nullptr;    ///< Null: only its row is left to delete.

    // Only `outbox_queue` changes the rest.
    bool busy = false;           ///< An operation is in flight, so it cannot be evicted.
    bool leads = false;          ///< It is the first of its burst.
    bool dropped = false;        ///< An operator has asked to delete it.
    bool held = false;           ///< It has arrived, and waits to be deleted with others.
    bool lacks_provider = false; ///< Its last attempt has found no provider.
    std::uint32_t failures = 0;
    time_point sent_at{}; ///< When the last attempt began.
    attempt_history attempts{};
    std::string last_error{};

    /// It has failed for good, or has a reply for its `on_reply`. Its row must be replaced.
    [[nodiscard]] bool has_outcome() const {
      return what.failure || (what.on_reply && what.replied);
    }

    /// A flow would wait for ever without it. That is harmless only if its service is retired.
    [[nodiscard]] bool is_needed_by_flow() const {
      return !what.tag.empty() && !lacks_provider;
    }
  };

  struct lane {
    message_place name;
    std::string service;  ///< Empty for events that are not split yet.
    bool ordered = false; ///< False: the lane of a single message.
    std::map<std::pair<message_order, std::string>, entry*> messages{};
    message_order sure_below = behind_all;   ///< All earlier messages are in memory.
    message_order missing_from = behind_all; ///< Left on disk since its slot was read.

    // Only `outbox_queue` changes the rest.
    std::size_t busy = 0;          ///< Answers that it waits for.
    std::size_t burst = burst_max; ///< The size limit of the next burst.
    bool got_no_answer = false;    ///< The last burst's first message got no reply.
    bool probes = false;           ///< The burst tests a receiver that was unresponsive.
    std::optional<time_point> paused_until{};
    std::uint64_t ticket = 0;      ///< Its place among the lanes waiting to send, or 0.
    std::uint64_t room_ticket = 0; ///< Its place in the `waiting_room`, or 0.
    receiver_name to{};            ///< The receiver of the ticket, and then of the burst.

    [[nodiscard]] entry& first() const { return *messages.begin()->second; }
  };

  /// Lanes that have changed. One that has become empty stays until `close`.
  using changed = std::vector<message_place>;

  /// @pre `config` and `reading` outlive the object.
  outbox_lanes(const outbox_config& config, outbox_reading& reading)
      : config_{&config}, reading_{&reading} {}

  /// Adds a message and returns its lane; null if the message is known, or stays on disk.
  lane* add(stored_message x, time_point now);
  /// Evicts messages if the memory limits are exceeded. They stay on disk. Call it after `add`.
  [[nodiscard]] changed make_room(time_point now);

  /// Both remove `x` from its lane. `forget` also destroys it. Until then its memory counts.
  void leave_lane(entry& x);
  void forget(entry& x);
  /// Counts further memory of `x`. @pre it is in a lane.
  void add_bytes(entry& x, std::size_t bytes);
  /// Lets later messages overtake `x`. @pre its lane is ordered, and it is not busy.
  lane& give_own_lane(entry& x);
  /// Removes a lane. @pre it has no messages.
  void close(lane& x, time_point now);

  /// Report that hash slots are being read from disk, have been read, or have moved to this shard.
  void reading_begins(const storage::slot_range& slots);
  [[nodiscard]] changed reading_ended(const storage::slot_range& slots);
  void slots_arrived(const storage::slot_range& slots);

  /// Whether `service` uses less than an eighth of the memory limits.
  [[nodiscard]] bool has_room_for(const std::string& service) const;
  [[nodiscard]] lane* find_lane(const message_place& name);
  [[nodiscard]] std::map<message_place, entry>& messages() { return messages_; }
  [[nodiscard]] const std::map<message_place, entry>& messages() const {
    return messages_;
  }

private:
  struct usage {
    std::size_t count = 0;
    std::size_t bytes = 0;
  };

  [[nodiscard]] std::vector<lane*> lanes_in(const storage::slot_range& slots);
  /// Returns the messages that may leave the memory, the most valuable first.
  [[nodiscard]] std::vector<entry*> ranked();
  void note_missing(lane& x, const message_order& from, time_point now);

  const outbox_config* config_;
  outbox_reading* reading_;
  std::map<message_place, entry> messages_;
  std::map<message_place, lane> lanes_;
  std::map<std::string, usage> services_; // Counts the messages in lanes.
  std::size_t bytes_ = 0;
};

} // namespace troupe::router
