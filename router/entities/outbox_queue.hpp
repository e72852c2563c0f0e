/// Decides when the messages of one shard are delivered, and to whom.
///
/// A message is delivered until its receiver has acknowledged it, and deleted afterwards. Each
/// delivery is the same call, so that an entity executes it once. Messages do not wait for each
/// other, and arrive in any order.
///
/// An event is first split into one message for each service that subscribes to its type. The
/// method that receives it is looked up for each attempt, because a new version of the service
/// may have another one. If the service has unsubscribed, the message is deleted.
///
/// When a service cannot be reached, single messages try it again, and the others wait.
///
/// Calls that have failed are given up when they expire.
///
/// Only some messages fit into the memory. The queue reads the shard's outbox from time to time
/// until it has seen all of them, and drops those that wait to make room for others.
///
/// Pure: the caller performs the output. Not thread-safe.
/// Cost: an event O(log messages), and O(messages) when a service can be reached again.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/entities/outbox_config.hpp"
#include "router/entities/outgoing_message.hpp"
#include "router/entities/subscription.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

class outbox_queue {
public:
  /// The row of a message.
  struct place {
    slot in;
    std::string key;

    friend auto operator<=>(const place&, const place&) = default;
  };

  struct stored_message {
    place where;
    std::string bytes;
    std::uint64_t version = 0; ///< Of the row.
  };

  /// Call `message->method`. Report with `acknowledged` or `failed`.
  struct delivery {
    place what;                                ///< Its key identifies the call.
    const outgoing_message* message = nullptr; ///< Until the next event.
  };

  /// Replace the row of an event by these, if it still has this version. Report with
  /// `removed`.
  struct split {
    place what;
    std::uint64_t version = 0;
    std::vector<std::pair<std::string, std::string>> rows; ///< Keys and bytes.
  };

  /// What the caller must do.
  struct output {
    std::vector<delivery> deliveries;
    std::vector<split> splits;
    std::vector<place> removals; ///< Delete these rows. Report with `removed`.
    std::optional<place> read;   ///< Read a page from here. Report with `page_read`.
    bool subscriptions
      = false; ///< Read them from the catalog. Report with `subscriptions_read`.
    std::vector<std::string> expired; ///< Tell people that these were never delivered.
  };

  /// What people are shown of a message.
  struct status {
    std::string id;
    std::string to;
    duration age{}; ///< Since it is in the memory.
    std::uint32_t failures = 0;
    std::string last_error;
  };

  /// The size of a page.
  static constexpr std::size_t page_count = 1'000;
  static constexpr std::size_t page_bytes = std::size_t{1} << 20;

  /// @param midnight 1970-01-01 as a time of the node's clock.
  /// @pre `config` outlives the queue.
  explicit outbox_queue(const outbox_config& config, time_point midnight = {})
      : config_{&config}, midnight_{midnight} {}

  /// Messages that were stored just now.
  [[nodiscard]] output added(std::vector<stored_message> xs, time_point now);

  /// `next` is where the next page begins.
  [[nodiscard]] output
  page_read(std::vector<stored_message> xs, std::optional<place> next, time_point now);
  [[nodiscard]] output page_failed(time_point now);

  /// None: the catalog could not be read.
  [[nodiscard]] output
  subscriptions_read(const std::optional<subscriptions>& all, time_point now);

  [[nodiscard]] output acknowledged(const place& what, time_point now);
  [[nodiscard]] output failed(const place& what, const error& why, time_point now);

  /// The row is gone, or could not be changed.
  [[nodiscard]] output removed(const place& what, bool done, time_point now);

  /// Call it when `wake_at` has come.
  [[nodiscard]] output tick(time_point now);
  [[nodiscard]] time_point wake_at() const;

  /// Deletes the message with this id without delivering it. Returns none if there is none.
  [[nodiscard]] std::optional<output> drop(const std::string& id, time_point now);

  /// The messages that failed come first.
  [[nodiscard]] std::vector<status> list(std::size_t count_max, time_point now) const;
  [[nodiscard]] std::size_t size() const { return messages_.size(); }

private:
  struct entry {
    outgoing_message what;
    std::uint64_t version = 0;
    bool finished = false; // Only its row is left to delete.
    std::uint32_t failures = 0;
    std::string last_error{};
    time_point since;
    time_point due = time_point::max(); // Of the next attempt, if it is in `later_`.
    time_point expires = time_point::max();
  };
  using entry_ref = std::map<place, entry>::iterator;

  /// A service that could not be reached.
  struct pause {
    time_point until;
    std::uint32_t failures = 0;
    std::optional<place> probe{};          // The message that tries it again.
    time_point others = time_point::min(); // When the last of those that wait is due.
  };

  void add(stored_message&& x, time_point now);
  [[nodiscard]] bool make_room(std::size_t bytes);
  void forget(entry_ref x);
  void wait_until(entry_ref x, time_point due);
  void stop_waiting(entry_ref x);
  void try_later(entry_ref x, time_point now, time_point earliest = time_point::min());
  [[nodiscard]] duration pause_after(std::uint32_t failures) const;
  [[nodiscard]] output go_on(time_point now);
  void start(entry_ref x, time_point now, output& out);
  [[nodiscard]] bool must_wait(entry_ref x, time_point now);
  void address(entry_ref x, const subscriptions& all, std::vector<split>& splits);
  [[nodiscard]] time_point unreachable(entry_ref x, time_point now);
  void reachable(const std::string& service);
  void start_reading(output& out, time_point now);
  [[nodiscard]] static std::size_t bytes_of(const place& where, const entry& x);

  const outbox_config* config_;
  time_point midnight_;
  std::map<place, entry> messages_;
  std::size_t bytes_ = 0;
  std::deque<place> next_;                       // To be started now.
  std::set<std::pair<time_point, place>> later_; // Those that wait for their time.
  std::size_t later_bytes_ = 0;
  std::size_t under_way_ = 0; // Deliveries.
  std::map<std::string, pause> paused_;

  std::vector<place> unaddressed_; // Events that wait for the subscriptions.
  std::vector<place> looked_up_;   // Those whose subscriptions are being read.
  bool looking_up_ = false;

  std::optional<place> read_from_ = place{}; // None: all messages were seen.
  time_point read_at_ = time_point::min();
  bool reading_ = false;
  bool missed_ = false; // There was no room for a message since the reading began.
};

} // namespace troupe::router
