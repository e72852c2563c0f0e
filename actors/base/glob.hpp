/// Matches names against glob patterns. The only wildcard is `*`, which matches any text.
#pragma once

#include <string_view>

namespace troupe {

[[nodiscard]] bool glob_matches(std::string_view pattern, std::string_view text);

/// Like `glob_matches`, for a caller's name in access rules. A name with `@` is `user@issuer` from
/// a login token, and such users can often choose their own name. So only a pattern that names the
/// same issuer (identity provider), such as `*@login`, matches them.
[[nodiscard]] bool means_caller(std::string_view pattern, std::string_view caller);

} // namespace troupe
