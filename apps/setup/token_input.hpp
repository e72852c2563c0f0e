/// Reads the token of `join`. It is never an argument, which everybody on the machine could read.
#pragma once

#include "actors/base/time.hpp"
#include "cluster/keys/keys.hpp"

#include <string>
#include <string_view>

namespace troupe::apps {

inline constexpr auto token_variable = "TROUPE_TOKEN";

/// Returns the variable, or else the standard input. Asks for it on a terminal.
/// @param is_needed Otherwise it does not ask, and hardly waits.
[[nodiscard]] expected<std::string> read_token_text(bool is_needed, duration deadline);

/// Ignores blanks, line breaks, quotes and a byte order mark. Fails with ec::invalid_argument,
/// and never quotes the text.
[[nodiscard]] expected<cluster::key_ring> parse_join_token(std::string_view text);

} // namespace troupe::apps
