/// Where a message is stored, and how people name it.
#pragma once

#include "actors/base/ids.hpp"

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The row of a message.
struct message_place {
  slot in;
  std::string key;

  friend auto operator<=>(const message_place&, const message_place&) = default;
};

/// A short name, because the bytes of a key cannot be typed: 4 hex digits of the slot, and 8 of
/// a checksum of the key.
[[nodiscard]] std::string message_id(slot in, std::string_view key);

/// Returns none if `id` is no result of `message_id`.
[[nodiscard]] std::optional<slot> slot_of_message(std::string_view id);

} // namespace troupe::router
