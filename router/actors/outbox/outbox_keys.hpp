/// Row keys and message ids of the outbox (`space::outbox`), a shard's durable queue of outgoing
/// calls. Entities are persistent actors, jobs are scheduled tasks. The first letter is the kind:
///
///     "e" ...     a message of an entity; see entity_rows.hpp
///     "f" ...     a call that has failed; see `place_of_stored_call`
///     "j" name    a job; see router/actors/jobs/job.hpp
///     "m" run     a message of a job
///     "r" key     the failed message that had this key; see failed_messages.hpp
///     "t" ...     a timer of an entity that is not due yet
///
/// A row that replaces a message has its key, and then "!" for the call of its failure method, "="
/// for the call of its `on_reply`, or "#" for its retry by an operator.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/ids.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

inline constexpr auto stored_call_mark = 'f';
inline constexpr auto job_mark = 'j';
inline constexpr auto job_message_mark = 'm';
inline constexpr auto failed_mark = 'r';
inline constexpr auto timer_mark = 't';
inline constexpr auto retry_mark = '#';

/// Returns the prefix of `key` that is the key of its entity's state (entity_rows.hpp), or empty.
[[nodiscard]] inline std::string_view entity_of_row(std::string_view key) {
  constexpr auto size_bytes = std::size_t{4};
  const auto slash = key.find('/');
  if (!key.starts_with('e') || slash == std::string_view::npos)
    return {};
  const auto size = load_big_endian(key.substr(slash + 1, size_bytes));
  const auto end = slash + 1 + size_bytes + size;
  return end <= key.size() ? key.substr(0, end) : std::string_view{};
}

/// Returns the key that an app has given the entity, or none if `entity_of_row` has found none.
[[nodiscard]] inline std::optional<std::string_view>
key_of_entity(std::string_view prefix) {
  if (prefix.empty())
    return std::nullopt;
  return prefix.substr(prefix.find('/') + 1 + sizeof(std::uint32_t));
}

/// The address of a message's row.
struct message_place {
  slot in; ///< The hash slot, which determines the shard.
  std::string key;

  friend auto operator<=>(const message_place&, const message_place&) = default;
};

/// Returns an id that operators can type: 4 hex digits of the slot, and 8 of the key's checksum.
[[nodiscard]] std::string message_id(slot in, std::string_view key);

/// Extracts the slot from a `message_id`. Returns none if `id` is malformed.
[[nodiscard]] std::optional<slot> slot_of_message(std::string_view id);

} // namespace troupe::router
