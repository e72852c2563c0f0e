/// *Notes* are the effects of a Redis command on other clients: published messages, keyspace
/// notifications and wake-ups. The shard's master (leader) passes them to a `note_reader`.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/redis/values/leases.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// The classes of keyspace notifications, as bits, with their letters in `notify-keyspace-events`.
enum class event_class : std::uint16_t {
  generic = 1,     ///< g
  string = 2,      ///< $
  list = 4,        ///< l
  set = 8,         ///< s
  hash = 16,       ///< h
  sorted_set = 32, ///< z
  expired = 64,    ///< x
  evicted = 128,   ///< e
  stream = 256,    ///< t
  new_key = 512,   ///< n
};

enum class note_kind : std::uint8_t {
  message,       ///< PUBLISH: `name` is the channel, and `text` the message.
  shard_message, ///< SPUBLISH.
  event,         ///< A keyspace notification: `name` is the key, and `text` the event.
  ready, ///< The key `name` may have something for a blocked client. `of` is its type.
  // Only for `note_reader::evaluated`:
  touched, ///< Like `event`, for a key that a client may wait for.
  flushed, ///< All keys of the database are deleted.
  exhausted, ///< The key `name` has nothing more for the blocked command with the number `text`.
  served, ///< That command has its reply.
};

struct note {
  note_kind kind{};
  std::uint32_t database = 0; ///< The cluster-wide id, `database_terms::id`.
  std::string_view name{};
  std::string_view text{};
  event_class of{}; ///< The class of an event.
};

void put_note(std::string& notes, const note& x); ///< Encodes `x` and appends it.

/// Removes the first note from `notes`. The result points into them.
/// @pre `put_note` has written them, and they are not empty.
[[nodiscard]] note next_note(std::string_view& notes);

/// Decodes all notes. The result points into `notes`.
/// @pre `put_note` has written them.
[[nodiscard]] std::vector<note> read_notes(std::string_view notes);

class awaited_keys;

/// A command that a master is about to run, and may delay so that blocked clients go first.
struct upcoming_use {
  slot in{};
  std::uint32_t database = 0;
  std::optional<std::string_view> key{}; ///< None: the command may use any key.
  bool is_behind_others = false;         ///< Earlier commands of the slot are delayed.
  duration waited{};                     ///< How long this command has been delayed.
};

/// Passes notes on to the clients of all nodes. Thread-safe; no function blocks.
class note_reader : public noncopyable {
public:
  virtual ~note_reader() = default;

  /// The bits of `event_class` for which evaluations make notes.
  [[nodiscard]] virtual std::uint16_t wanted_events() const = 0;

  /// Counts the subscribers, for the reply of a PUBLISH or SPUBLISH in a transaction or script.
  [[nodiscard]] virtual std::int64_t receiver_count(const note& message) const = 0;

  /// Delivers the notes of a committed write.
  virtual void take(std::string_view notes) = 0;

  /// Reports undelivered notes of a master that stepped down. Their write may still commit.
  virtual void dropped(std::string_view /*notes*/) {}

  /// Returns the keys that clients wait for; always the same object. Null: no client ever waits.
  [[nodiscard]] virtual const awaited_keys* awaited() const { return nullptr; }

  /// Gets notes before their commit, and before the master evaluates the next command.
  virtual void evaluated(slot /*in*/, std::string_view /*notes*/) {}

  /// Whether blocked clients must be served first.
  [[nodiscard]] virtual bool must_wait(const upcoming_use& /*x*/) const { return false; }

  /// Whether it is the turn of another blocked command at this key.
  [[nodiscard]] virtual bool
  must_yield(std::int64_t /*waiter*/, std::string_view /*key*/) const {
    return false;
  }

  [[nodiscard]] lease_hints& leases() { return leases_; } ///< Keys with a GETLEASE.

private:
  lease_hints leases_;
};

} // namespace troupe::router::redis
