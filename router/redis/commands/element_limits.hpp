/// What one command may do with a sorted set or stream. That bounds its memory.
#pragma once

#include "router/redis/commands/string_evaluator.hpp"

#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router::redis {

/// Of those that are changed one by one, or drawn.
inline constexpr auto one_command_elements_max = std::uint64_t{250'000};

/// Bounds the memory of a script or transaction. A row that changes again counts again, so the
/// limit of a record would be too low.
inline constexpr auto evaluation_changed_bytes_max = std::size_t{256} << 20;

/// @param what in the plural, such as "members"
[[nodiscard]] inline std::string one_command_refusal(
  std::string_view what, std::uint64_t most = one_command_elements_max) {
  return fmt::format(
    "ERR the command would handle more than {} {}; nothing was changed, so do it in parts",
    most, what);
}

[[nodiscard]] inline std::string reply_size_refusal(const string_evaluator_config& most) {
  return fmt::format(
    "ERR the reply exceeds {} (resp.request_max); nothing was changed, so ask for fewer "
    "elements",
    to_text(most.reply_max));
}

} // namespace troupe::router::redis
