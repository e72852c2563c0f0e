/// Declares the parts (pluggable components of a node) for access control and for joining a
/// cluster. Parts pass values to each other through the node's service locator.
#pragma once

#include "actors/parts/part.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router {

/// Downloads the public keys of the JWT issuers (identity providers) that have a `jwks_uri`.
[[nodiscard]] parts::part issuers_part();

/// Passes `done` warnings (`document::warnings`) about issuers in `text` whose keys cannot be
/// fetched now. If these were errors, a provider that is down would block all changes of issuers.
void issuer_warnings(
  const parts::rpc_context& in, const std::string& text,
  const std::function<void(std::vector<std::string>)>& done);

/// Manages revoked access keys, rights and JWT issuers. Checks nobody if the nodes use no keys.
/// Requires a `key_file_path` in the locator.
[[nodiscard]] parts::part keys_part();

/// Manages one-time tokens for new machines, and the seeds (addresses of members) stored in
/// `join.seeds_dir`. Adds these seeds to the `founding_config` and `seed_list` in the locator.
[[nodiscard]] parts::part join_part();

} // namespace troupe::router
