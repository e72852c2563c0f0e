/// Downloads the public keys (JWKS) with which an issuer of JWTs signs its tokens.
#pragma once

#include "actors/fetch/web_client.hpp"
#include "cluster/keys/published_keys.hpp"
#include "cluster/keys/token.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::router {

inline constexpr auto key_set_bytes_max = std::size_t{1} << 20;

struct key_source {
  std::string name;   ///< Name of the issuer in the cluster.
  std::string issuer; ///< As `iss` in its tokens.
  std::string url;    ///< Address of its keys, or of the configuration that names them.
};

/// One for each URL.
[[nodiscard]] std::vector<key_source>
sources_of(const std::vector<cluster::token_issuer>& issuers);

struct fetched_keys {
  cluster::key_document set; ///< It may have no key.
  std::string text;          ///< The set as the issuer has sent it.
};

/// Blocks for one request, or two if the first gives a configuration. The text of an error
/// names the URL that failed.
[[nodiscard]] expected<fetched_keys> fetch_keys(
  actors::web_client& client, const key_source& from, const cluster::token_config& config,
  const actors::cancellation& is_cancelled);

/// What is wrong with a result of `fetch_keys`, or nothing.
[[nodiscard]] std::string
problem_of(const expected<fetched_keys>& x, const key_source& from);

} // namespace troupe::router
