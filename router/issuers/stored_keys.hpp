/// The file in which a node caches the public keys of JWT issuers, so that it accepts tokens after
/// a restart while their issuer is down. Format: docs/internals/formats/issuer-keys.md.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

inline constexpr auto stored_keys_file = "issuer-keys"; ///< In the data directory.

/// Maps an issuer's configured `jwks_uri` to its key set (JWKS) in JSON.
using stored_key_sets = std::map<std::string, std::string>;

/// Returns the content of the file.
[[nodiscard]] std::string to_file(const stored_key_sets& x);

/// Parses the file's content. Skips what is malformed, because the keys can be fetched again.
[[nodiscard]] stored_key_sets key_sets_in(std::string_view file);

} // namespace troupe::router
