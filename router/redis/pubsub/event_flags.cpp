#include "router/redis/pubsub/event_flags.hpp"

#include "router/redis/values/notes.hpp"

#include <algorithm>
#include <array>

namespace troupe::router::redis {

namespace {

struct event_letter {
  char letter;
  unsigned bits;
};

constexpr unsigned bits_of(event_class x) { return static_cast<unsigned>(x); }

// Accepted, but no command makes these events.
constexpr auto key_miss_flag = 1U << 10U;
constexpr auto module_flag = 1U << 11U;

constexpr auto flags_of_a = (bits_of(event_class::new_key) - 1) | module_flag;

// In the order in which Redis shows them.
constexpr auto known_event_letters = std::to_array<event_letter>(
  {{'g', bits_of(event_class::generic)},
   {'$', bits_of(event_class::string)},
   {'l', bits_of(event_class::list)},
   {'s', bits_of(event_class::set)},
   {'h', bits_of(event_class::hash)},
   {'z', bits_of(event_class::sorted_set)},
   {'x', bits_of(event_class::expired)},
   {'e', bits_of(event_class::evicted)},
   {'t', bits_of(event_class::stream)},
   {'d', module_flag},
   {'n', bits_of(event_class::new_key)},
   {'K', keyspace_flag},
   {'E', keyevent_flag},
   {'m', key_miss_flag}});

} // namespace

std::optional<std::uint16_t> parse_event_flags(std::string_view text) {
  auto result = 0U;
  for (const auto letter : text) {
    const auto* found
      = std::ranges::find(known_event_letters, letter, &event_letter::letter);
    if (letter != 'A' && found == known_event_letters.end())
      return std::nullopt;
    result |= letter == 'A' ? flags_of_a : found->bits;
  }
  return static_cast<std::uint16_t>(result);
}

std::string event_letters(std::uint16_t flags) {
  auto result = std::string{};
  for (const auto& x : known_event_letters)
    if ((flags & x.bits) != 0)
      result += x.letter;
  return result;
}

std::string shown_event_flags(std::uint16_t flags) {
  if ((flags & flags_of_a) != flags_of_a)
    return event_letters(flags);
  constexpr auto shown
    = unsigned{keyspace_flag} | unsigned{keyevent_flag} | key_miss_flag;
  return "A" + event_letters(static_cast<std::uint16_t>(flags & shown));
}

std::uint16_t published_events(std::uint16_t flags) {
  if ((flags & keyspace_flag) == 0 && (flags & keyevent_flag) == 0)
    return 0;
  return static_cast<std::uint16_t>(flags & (key_miss_flag - 1));
}

std::optional<std::string_view>
notified_key(std::string_view channel, std::string_view text) {
  const auto is_keyspace = channel.starts_with("__keyspace@");
  if (!is_keyspace && !channel.starts_with("__keyevent@"))
    return std::nullopt;
  constexpr auto separator = std::string_view{"__:"};
  const auto end = channel.find(separator);
  if (end == std::string_view::npos)
    return std::nullopt;
  return is_keyspace ? channel.substr(end + separator.size()) : text;
}

} // namespace troupe::router::redis
