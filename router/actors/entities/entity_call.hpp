/// Plain values for calls to entities, and for their changes.
#pragma once

#include "actors/base/time.hpp"
#include "router/actors/entities/call_kind.hpp"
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

struct entity_result;

struct entity_call {
  call_id id{};
  call_kind kind = call_kind::plain;
  bool idempotent = false;  ///< Running its method twice is as good as once.
  bool is_retry = false;    ///< The calling node has made an earlier attempt.
  bool from_itself = false; ///< A call that the entity executes has led to this one.
  time_point deadline = time_point::max();
  /// The message is refused unless the entity has executed this one a moment before.
  std::optional<call_id> after{};
  std::uint64_t answered_below = 0; ///< The caller's lower call numbers have all ended.
  /// The row that retries the call. Null unless the reply is a receipt.
  std::shared_ptr<const sender_row> sender{};
  duration repeated_for{}; ///< For how long after this attempt its node may make others.
  bool is_tagged = false;  ///< Its sender repeats it until it succeeds.

  /// Whether an earlier attempt may have run. Only of a plain call does one node make them all.
  [[nodiscard]] bool may_have_run() const { return is_retry || kind != call_kind::plain; }

  /// These apply the `reply_policy` of the call's kind.
  [[nodiscard]] reply_place place() const;
  [[nodiscard]] bool needs_lookup() const;
  [[nodiscard]] bool stores_reply(const entity_result& x) const;
};

/// Classifies a call that has arrived for the entity `to`.
/// @param sender What `sender_of` returns, or none if the call is not keyed.
[[nodiscard]] entity_call entity_call_of(
  const invocation& x, const entity_name& to, bool idempotent,
  std::optional<sender_row> sender, time_point now);

/// Returns the mark on an entity's outgoing calls, by which the entity detects call cycles.
[[nodiscard]] std::string mark_of(const entity_name& x);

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

  [[nodiscard]] bool has_changes() const { return !failed && !changes.empty(); }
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
  std::optional<std::uint64_t> version{};
  std::string state{};
  std::map<std::string, std::optional<std::string>> rows{};
  std::vector<outbox_message> messages{};

  /// Replies to calls that must not be executed twice. None of them may be stored yet.
  std::vector<std::pair<call_id, std::string>> replies{};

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
  bool are_receipts_due = false;     ///< They may be swept at once.

  /// The senders of those `replies` that are receipts.
  std::map<call_id, std::shared_ptr<const sender_row>> senders{};
  std::optional<receipt_horizon> horizon{}; ///< If set, the stored one must equal it.
  std::uint64_t time_ms = 0;                ///< The timestamp of the messages.
};

} // namespace troupe::router
