/// The rows of timers, in the keyspace `space::outbox`. `entity` is the key of an entity's state.
/// The value of a waiting timer is a zero byte and its message.
///
///     waiting   = "t" due:u64 id:u64 entity
///     due       = entity "w" due:u64 id:u64              ; a message like all others
#pragma once

#include "router/actors/timers/timer.hpp"
#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// Returns the change that stores the timer `which` of `entity`, or deletes it if `value` is none.
[[nodiscard]] storage::effect timer_row(
  std::string_view entity, const entity_timer& which, std::optional<new_timer> value);

/// Returns the least key of the timers that are due at `due_ms`.
[[nodiscard]] std::string first_timer_key(std::uint64_t due_ms);
[[nodiscard]] std::uint64_t due_of_timer(std::string_view key); ///< Returns its `due_ms`.

/// Adds to `to` the firing of a waiting timer: its row `x`, if unchanged, becomes a due message.
void add_firing(
  storage::conditional_write& to, const std::string& key, const storage::row& x);

} // namespace troupe::router
