/// Parses and prints Redis' setting `notify-keyspace-events` as bits. The low bits are those of
/// `event_class`, the kinds of events (g, $, l, ...).
/// Source: Redis 7.0, notify.c.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

inline constexpr auto keyspace_flag = std::uint16_t{1U << 12U}; ///< K
inline constexpr auto keyevent_flag = std::uint16_t{1U << 13U}; ///< E

/// Parses letters such as "KEA". Returns none if a letter is unknown.
[[nodiscard]] std::optional<std::uint16_t> parse_event_flags(std::string_view text);

/// Returns the letters as CONFIG GET shows them. Like Redis, it omits `n` beside `A`.
[[nodiscard]] std::string shown_event_flags(std::uint16_t flags);

/// Returns one letter for each flag, without the abbreviation `A`.
[[nodiscard]] std::string event_letters(std::uint16_t flags);

/// Returns the bits of `event_class` that cause messages; 0 unless K or E is set.
[[nodiscard]] std::uint16_t published_events(std::uint16_t flags);

/// Returns the key that a message shows, if its channel is one of keyspace notifications.
[[nodiscard]] std::optional<std::string_view>
notified_key(std::string_view channel, std::string_view text);

} // namespace troupe::router::redis
