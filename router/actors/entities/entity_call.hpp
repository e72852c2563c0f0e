/// Plain values for calls to entities, and for their changes. An entity is a persistent actor with
/// a key, such as one item of a shop; its state is a row in the key's shard. Entities send messages
/// through the *outbox*, a durable queue. Replies are stored so that retries do not run twice: in
/// one shared row of `recent_replies`, or in a row each.
#pragma once

#include "actors/base/time.hpp"
#include "router/actors/entities/recent_replies.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "router/actors/timers/timer.hpp"
#include "router/calls/call.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

struct entity_name {
  std::string service; ///< Its full name, such as `shop.Item`.
  std::string key;

  friend auto operator<=>(const entity_name&, const entity_name&) = default;
};

struct entity_call {
  call_id id{};
  bool idempotent = false;  ///< Executing it twice is as good as once.
  bool repeated = false;    ///< An earlier attempt may have been executed.
  bool from_itself = false; ///< A call that the entity executes has led to this one.
  time_point deadline = time_point::max();
  /// Has an idempotency key. A much later repeat, even if idempotent, would undo other changes.
  bool keyed = false;
  /// The call comes from an outbox, so other calls may name it in `after`.
  bool is_message = false;
  /// The call is refused unless the entity has executed this message a moment before.
  std::optional<call_id> after{};
  std::uint64_t answered_below = 0; ///< The caller's lower call numbers have all ended.
  /// The outbox row that retries the call, or null. If set, the reply is stored as a *receipt*: it
  /// is kept until that row is deleted.
  std::shared_ptr<const sender_row> sender{};

  /// Whether the reply goes to `recent_replies`, until `answered_below` trims it from there.
  [[nodiscard]] bool is_trimmed() const {
    return answered_below != 0 && !idempotent && !keyed;
  }
};

/// What a call has changed.
struct entity_changes {
  std::optional<std::string> state;                       ///< The new state.
  std::map<std::string, std::optional<std::string>> rows; ///< None: the row is deleted.
  std::vector<std::string> messages;                      ///< They go into the outbox.

  timer_changes timers{};
  /// The call deletes the entity. Overrides the changes of its state, its rows and its own timers.
  bool erases = false;

  [[nodiscard]] bool empty() const {
    return !state && rows.empty() && messages.empty() && timers.empty() && !erases;
  }
};

/// How a call has ended.
struct entity_result {
  /// The reply or the failure, in an encoding that the entity's host chooses.
  std::string reply;
  bool failed = false; ///< The changes do not count.
  entity_changes changes{};
  bool temporary = false;  ///< A retry may succeed, so the reply is not stored.
  bool is_refusal = false; ///< An outbox does not repeat a call after this failure.
};

/// Whether an entity exists. The numbers are stored, as the type of the state's row.
enum class entity_life : std::uint8_t {
  exists = 0,
  /// The row stays for a while, so that its version refuses writes that began before.
  erased = 1,
  erasing = 2, ///< Erased, and rows are left. No call runs until they are deleted.
};

/// The state as it is stored.
struct stored_state {
  std::optional<std::uint64_t> version; ///< The row's version; none without a row.
  std::string bytes;
  entity_life life = entity_life::exists; ///< Ignored without a version.
  timer_table timers{};
  recent_replies replies{};
  /// The latest call time of the hash slot's deleted receipts. Read with the stored replies.
  receipt_horizon horizon{};
};

/// A message for the outbox. Its number is unique among those of its call.
struct outbox_message {
  call_id from;
  std::uint32_t number = 0;
  std::string bytes;
};

/// Changes of one or more calls, which are written together or not at all.
struct entity_write {
  /// The version that the state must still have; none: there must be no state.
  std::optional<std::uint64_t> version;
  std::string state;
  std::map<std::string, std::optional<std::string>> rows;
  std::vector<outbox_message> messages;

  /// Replies to calls that must not be executed twice. None of them may be stored yet.
  std::vector<std::pair<call_id, std::string>> replies;

  /// None: the row of the state stays as it is, so that a reply creates no entity.
  std::optional<entity_life> life = entity_life::exists;
  std::optional<std::string> timers{}; ///< All timers, encoded. Empty: deletes that row.
  std::map<entity_timer, std::optional<new_timer>> timer_rows{}; ///< None: it is deleted.

  /// The new row of the `recent_replies`. Empty: it stays as it is.
  std::string recent{};
  std::uint64_t recent_expire_at_ms = 0;
  /// Replies for which `recent` has no room. The version of the state proves that they are new.
  std::vector<std::pair<call_id, std::string>> overflow{};
  std::vector<call_id> unanswered{}; ///< None of these calls may have a row with a reply.
  std::vector<call_id> trimmed{};    ///< The rows of their replies are deleted.

  /// The senders of those `replies` that are receipts.
  std::map<call_id, std::shared_ptr<const sender_row>> senders{};
  std::optional<receipt_horizon> horizon{}; ///< If set, the stored one must equal it.
  std::uint64_t time_ms = 0;                ///< The timestamp of the messages.
};

} // namespace troupe::router
