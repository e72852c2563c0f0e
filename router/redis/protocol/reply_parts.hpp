/// Finds the ends of replies in RESP2 and RESP3, without copying them.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// The size of the reply at the beginning of `bytes`; 0 if there is no whole one.
[[nodiscard]] std::size_t size_of_first_reply(std::string_view bytes);

/// Returns the replies in an array. None if `reply` is anything else.
[[nodiscard]] std::optional<std::vector<std::string_view>>
elements_of_reply(std::string_view reply);

} // namespace troupe::router::redis
