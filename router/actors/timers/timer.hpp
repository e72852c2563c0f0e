/// The durable timers of an entity (a persistent actor), as plain values.
/// An entity has a table of its timers, which is written with its state. Each timer also has a row
/// with a message for the entity, which enters the outbox (the delivery queue) when due. The entity
/// acts on that message only if its table still has the timer, and removes the timer in the same
/// write. So a timer takes effect once, and never after it was replaced or cancelled.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The first byte of a timer's name in the table.
enum class timer_kind : char {
  named = 'n',   ///< The name that the application chose follows.
  unnamed = 'u', ///< The id follows.
  expiry = 'x',  ///< Erases the entity.
  erasure = 's', ///< Resumes deleting an erased entity's rows if its node has stopped.
  job = 'j', ///< Stores or removes the scheduled task whose name follows. Due at once.
};

[[nodiscard]] inline std::string timer_name(timer_kind kind, std::string_view rest = {}) {
  return std::string(1, static_cast<char>(kind)).append(rest);
}

[[nodiscard]] inline bool is_kind(std::string_view name, timer_kind kind) {
  return name.starts_with(static_cast<char>(kind));
}

/// Whether the timer makes its entity exist, and ends when the entity is erased.
[[nodiscard]] inline bool is_part_of_entity(std::string_view name) {
  return !is_kind(name, timer_kind::job) && !is_kind(name, timer_kind::erasure);
}

struct entity_timer {
  std::uint64_t due_ms = 0; ///< Since 1970.
  std::uint64_t id = 0;     ///< Distinguishes it from earlier timers of the same name.
  bool removes_job = false; ///< For `timer_kind::job`: remove instead of store.

  friend auto operator<=>(const entity_timer&, const entity_timer&) = default;
};

using timer_table = std::map<std::string, entity_timer>; ///< By `timer_name`.

struct new_timer {
  entity_timer what;
  std::string message; ///< What the entity gets when the timer is due.
  bool is_due = false; ///< The message enters the outbox at once.
};

/// By name. None: the timer is cancelled, or has taken effect.
using timer_changes = std::map<std::string, std::optional<new_timer>>;

/// Serializes the table. An empty table gives an empty string.
[[nodiscard]] std::string encode(const timer_table& x);

/// Returns none if the bytes have another format.
[[nodiscard]] std::optional<timer_table> decode_timers(std::string_view bytes);

} // namespace troupe::router
