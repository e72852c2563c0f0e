/// The file in which a node keeps the keys that it has fetched, so that it accepts tokens after
/// a start while their issuer is down. Format: docs/internals/formats/issuer-keys.md.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

/// In the data directory.
inline constexpr auto stored_keys_file = "issuer-keys";

/// Sets of keys in JSON, by the URL that the issuer's table names.
using stored_key_sets = std::map<std::string, std::string>;

[[nodiscard]] std::string to_file(const stored_key_sets& x);

/// Leaves out what it does not understand, because the keys can be fetched again.
[[nodiscard]] stored_key_sets key_sets_in(std::string_view file);

} // namespace troupe::router
