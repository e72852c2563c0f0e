/// The parts of a node for access control: keys and rights, issuers of JWTs, and join tokens.
#pragma once

#include "actors/parts/part.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router {

/// Fetches the keys of the issuers that have a `jwks_uri`.
[[nodiscard]] parts::part issuers_part();

/// For `document::warnings`: says which keys cannot be fetched at the moment. That is no error,
/// or a provider that is down would prevent all changes of the issuers.
void issuer_warnings(
  const parts::rpc_context& in, const std::string& text,
  const std::function<void(std::vector<std::string>)>& done);

/// Revoked keys, rights, and issuers of tokens. Checks nobody if the nodes use no keys.
/// Requires a `key_file_path` in the locator.
[[nodiscard]] parts::part keys_part();

/// Tokens for new machines, and the seeds in `join.seeds_dir`. Adds these seeds to the
/// `founding_config` and the `seed_list` in the locator.
[[nodiscard]] parts::part join_part();

} // namespace troupe::router
