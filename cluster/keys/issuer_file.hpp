/// Reads the issuers of tokens that the cluster accepts. Each is a table:
///
///     [[issuer]]
///     name = "login"                          # its users are called ann@login
///     issuer = "https://login.example.com"    # as `iss` in its tokens
///     audience = "shop"                       # must be in `aud`
///     public_key = """
///     -----BEGIN PUBLIC KEY-----
///     ..."""
///
/// While an issuer replaces its key, it has two tables.
#pragma once

#include "actors/base/error.hpp"
#include "cluster/keys/token.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// @param path Of the file, for messages.
/// Fails with ec::invalid_argument, naming the place of the first mistake.
[[nodiscard]] expected<std::vector<cluster::token_issuer>>
parse_issuer_file(std::string_view text, const std::string& path);

} // namespace troupe::apps
