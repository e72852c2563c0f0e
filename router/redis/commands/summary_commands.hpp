/// Describes the type, size and first elements of a Redis key, for the shell command `redis keys`.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <cstddef>
#include <string_view>

namespace troupe::router::redis {

inline constexpr std::size_t summary_texts_max = 10;
inline constexpr std::size_t summary_text_bytes_max = 200;

/// Builds the internal read command that summarizes `key`. It counts no hit, and no use for
/// eviction.
/// Its reply is an array: the type as TYPE says it, the milliseconds to live or -1, the number of
/// elements or of a string's bytes, and texts from the start of the value. These are elements,
/// fields and values, members and scores, or the ids of a stream. Longer ones are cut, and end
/// with "...". For an absent key the array is empty.
[[nodiscard]] data_command summary_of_key(std::string_view key);

} // namespace troupe::router::redis
