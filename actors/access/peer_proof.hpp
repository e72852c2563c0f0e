/// The authenticated identity of the peer of a connection.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors {

/// What the owner of an access key may do.
enum class key_role : std::uint8_t {
  none,   ///< Connections need no key, and everything is permitted.
  node,   ///< Everything.
  op,     ///< An operator: see and change the cluster.
  viewer, ///< See the cluster.
  app,    ///< Call services and use data.
  join,   ///< A token: fetch the cluster key for a new machine, once.
};

struct peer_proof {
  key_role role = key_role::none;
  std::string name{};                ///< The person or program that the key was made for.
  std::string address{};             ///< The peer's network address.
  std::vector<std::string> groups{}; ///< The groups in the peer's token: "staff@login".

  friend bool operator==(const peer_proof&, const peer_proof&) = default;
};

} // namespace troupe::actors
