/// The setting `resp.database_ports`: further Redis ports, each with 16 databases of its own.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"

#include <string>
#include <vector>

namespace troupe::router::redis {

struct database_port {
  std::string set;       ///< The name of the port's set (namespace) of 16 databases.
  actors::address where; ///< Where the port listens.
};

/// The setting as written. The node component `redis_databases` registers it, by `keys()`.
struct database_ports_config {
  std::vector<std::string> database_ports; ///< Each is "SET=HOST:PORT".

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;

  /// Returns the parsed entries. Call it only if `validate()` has found no error.
  [[nodiscard]] std::vector<database_port> ports() const;
};

} // namespace troupe::router::redis
