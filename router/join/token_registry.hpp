/// Tracks the one-time tokens with which machines join the cluster, and which machine has used
/// each.
///
/// The registry is the text of one entry in the catalog, the cluster's replicated configuration.
/// Callers `parse` the entry, change it, and store `text()` by compare-and-swap. So two machines
/// cannot use one token, even at different nodes. Unlisted tokens are refused, so expired ones can
/// be dropped whatever the clocks of other nodes say.
/// Does no I/O. Times are in seconds since 1970. docs/internals/formats/join.md describes the text.
#pragma once

#include "actors/base/error.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// So many fit into an entry of the catalog.
inline constexpr auto token_count_max = std::size_t{128};

inline constexpr auto token_life_max = std::chrono::seconds{3'600};

/// A machine that wants to join.
struct join_applicant {
  std::string claim; ///< The fingerprint of a secret that only this machine has.
  std::string name;  ///< The node name that it asks for.
  bool name_is_chosen = false; ///< By a person. Else a taken name gets a number.
  std::string link;            ///< Its "host:port" for connections between nodes.
};

/// A member whose name a new node may collide with.
struct named_member {
  std::string name;
  std::string link; ///< Its "host:port" for connections between nodes.
  bool is_running = false;
};

class token_registry {
public:
  /// The key of the entry in the catalog.
  static constexpr auto entry = std::string_view{"join-tokens"};

  /// Skips lines of another form: their tokens are refused.
  [[nodiscard]] static token_registry parse(std::string_view text);
  [[nodiscard]] std::string text() const;

  /// Adds an unused token, and drops those that have expired. Fails with ec::too_large if the
  /// registry is full, and with ec::already_exists. Here and in `use`, `token` is the token's name,
  /// not its secret. The caller must verify the secret, and enforce `token_life_max`.
  [[nodiscard]] error
  add(const std::string& token, std::int64_t expires, std::int64_t now);

  /// Redeems the token for `x`, and returns the name for its node. The same machine may ask again.
  /// Fails, and changes nothing, with
  /// - ec::unauthorized: the token is unknown, has expired, or belongs to another machine;
  /// - ec::already_exists: a running member has the chosen name;
  /// - ec::invalid_argument: a field of `x` is malformed.
  [[nodiscard]] expected<std::string> use(
    const std::string& token, const join_applicant& x,
    const std::vector<named_member>& members, std::int64_t now);

private:
  struct record {
    std::int64_t expires = 0;
    // Empty until it is used.
    std::string claim{};
    std::string node{};
    std::string link{};
  };

  [[nodiscard]] std::string free_name(
    const std::string& token, const join_applicant& x,
    const std::vector<named_member>& members) const;

  std::map<std::string, record> records_; // By the name of the token.
};

} // namespace troupe::router
