/// Who is at the other end of a connection, as far as that is proven.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::actors {

/// What a key permits its owner.
enum class key_role : std::uint8_t {
  none,   ///< Connections need no key, and everything is permitted.
  node,   ///< Everything.
  op,     ///< An operator: see and change the cluster.
  viewer, ///< See it.
  app,    ///< Call services and use data.
  join,   ///< A token: fetch the cluster key for a new machine, once.
};

struct peer_proof {
  key_role role = key_role::none;
  std::string name{};                ///< The person or program that the key was made for.
  std::string address{};             ///< From where it has connected.
  std::vector<std::string> groups{}; ///< That its token names: "staff@login".

  friend bool operator==(const peer_proof&, const peer_proof&) = default;
};

} // namespace troupe::actors
