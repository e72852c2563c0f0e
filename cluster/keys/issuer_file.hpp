/// Reads the issuers of tokens that the cluster accepts. Each is a table:
///
///     [[issuer]]
///     name = "login"                          # its users are called ann@login
///     issuer = "https://login.example.com"    # as `iss` in its tokens
///     audience = "shop"                       # must be in `aud`
///     jwks_uri = "https://login.example.com/keys"
///     groups_claim = "groups"                 # optional
///
/// Instead of `jwks_uri` it can have a `public_key`. Without both, the keys are discovered.
#pragma once

#include "cluster/keys/token.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::cluster {

/// @param path Of the file, for messages.
/// Fails with ec::invalid_argument, naming the place of the first mistake.
[[nodiscard]] expected<std::vector<token_issuer>>
parse_issuer_file(std::string_view text, const std::string& path);

} // namespace troupe::cluster
