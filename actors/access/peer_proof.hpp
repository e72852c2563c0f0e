/// The authenticated identity of the peer of a connection, on which access control is based.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors {

/// What the owner of an access key (a secret for logging in) may do.
enum class key_role : std::uint8_t {
  none,   ///< Authentication is off, so everything is permitted.
  node,   ///< A node of the cluster: everything.
  op,     ///< An operator: see and change the cluster.
  viewer, ///< See the cluster.
  app,    ///< Call services and use data.
  join,   ///< A join token: fetch the cluster's shared secret for a new machine, once.
};

struct peer_proof {
  key_role role = key_role::none;
  std::string name{};                ///< The person or program that the key was made for.
  std::string address{};             ///< The peer's network address.
  std::vector<std::string> groups{}; ///< From the peer's JWT, as "group@issuer".

  friend bool operator==(const peer_proof&, const peer_proof&) = default;
};

} // namespace troupe::actors
