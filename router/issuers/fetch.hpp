/// Downloads the public keys (JWKS) with which an issuer of JWTs signs its tokens.
#pragma once

#include "actors/fetch/web_client.hpp"
#include "cluster/keys/published_keys.hpp"
#include "cluster/keys/token.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::router {

inline constexpr auto key_set_bytes_max = std::size_t{1} << 20; ///< Per download.

struct key_source {
  std::string name;   ///< Name of the issuer in the cluster.
  std::string issuer; ///< As `iss` in its tokens.
  std::string url;    ///< Of the JWKS, or of an OpenID discovery document naming it.
};

/// Returns one source for each distinct `jwks_uri` among the issuers.
[[nodiscard]] std::vector<key_source>
sources_of(const std::vector<cluster::token_issuer>& issuers);

struct fetched_keys {
  cluster::key_document set; ///< The parsed key set; may be empty.
  std::string text;          ///< The set as the issuer has sent it.
};

/// Downloads and parses the keys. Blocks for one request, or two if the first returns a discovery
/// document. The text of an error names the URL that failed.
[[nodiscard]] expected<fetched_keys> fetch_keys(
  actors::web_client& client, const key_source& from, const cluster::token_config& config,
  const actors::cancellation& is_cancelled);

/// Describes why a result of `fetch_keys` has no keys. Empty if it has some.
[[nodiscard]] std::string
problem_of(const expected<fetched_keys>& x, const key_source& from);

} // namespace troupe::router
