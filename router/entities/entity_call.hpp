/// Calls to entities and what they change, as plain values.
///
/// An entity is an object of a service with a key of its own, such as one item of a shop.
/// Its state is a row of the shard that owns the key, so it survives the node.
#pragma once

#include "actors/base/time.hpp"
#include "router/calls/call.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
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
};

/// What a call has changed.
struct entity_changes {
  std::optional<std::string> state;                       ///< The new state.
  std::map<std::string, std::optional<std::string>> rows; ///< None: the row is deleted.
  std::vector<std::string> messages;                      ///< For the outbox.

  [[nodiscard]] bool empty() const { return !state && rows.empty() && messages.empty(); }
};

/// How a call has ended.
struct entity_result {
  /// The reply or the failure, in an encoding of the caller of the core.
  std::string reply;
  bool failed = false; ///< The changes do not count.
  entity_changes changes{};
  /// A repeat of the call may succeed. So the reply is not stored.
  bool temporary = false;
};

/// The state as it is stored.
struct stored_state {
  /// Of its row; none if there is no row yet.
  std::optional<std::uint64_t> version;
  std::string bytes;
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
};

} // namespace troupe::router
