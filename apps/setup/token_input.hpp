/// Reads the secret token with which `troupe join` adds this machine to a cluster. The token is
/// never a command-line argument, which everybody on the machine could read.
#pragma once

#include "actors/base/time.hpp"
#include "cluster/keys/keys.hpp"

#include <string>
#include <string_view>

namespace troupe::apps {

inline constexpr auto token_variable = "TROUPE_TOKEN";

/// Returns $TROUPE_TOKEN, or else reads the standard input. Prompts on a terminal, without a time
/// limit. Other input must arrive within `deadline`, or this fails with ec::invalid_argument.
/// @param is_needed If false, does not prompt, waits at most a second, and may return "".
[[nodiscard]] expected<std::string> read_token_text(bool is_needed, duration deadline);

/// Parses a token, ignoring blanks, line breaks, quotes and a byte order mark. Fails with
/// ec::invalid_argument, and never quotes the text.
[[nodiscard]] expected<cluster::key_ring> parse_join_token(std::string_view text);

} // namespace troupe::apps
