#include "router/actors/outbox/outbox_keys.hpp"

#include "actors/base/text.hpp"
#include "storage/model/record.hpp"

#include <cstdint>

#include <fmt/format.h>

namespace troupe::router {

std::string message_id(slot in, std::string_view key) {
  return fmt::format("{:04x}{:08x}", in.value(), crc32c(as_bytes(key)));
}

std::optional<slot> slot_of_message(std::string_view id) {
  if (
    id.size() != 12 || id.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return std::nullopt;
  const auto number = *parse_number<std::uint16_t>(id.substr(0, 4), 16);
  return number < storage::slot_count ? std::optional{slot{number}} : std::nullopt;
}

} // namespace troupe::router
