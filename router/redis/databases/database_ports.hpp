/// The setting `resp.database_ports`: further Redis ports, each with 16 databases of its own.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"

#include <string>
#include <vector>

namespace troupe::router::redis {

struct database_port {
  std::string set;
  actors::address where;
};

/// The part `redis_databases` has its schema.
struct database_ports_config {
  std::vector<std::string> database_ports; ///< Each is "SET=HOST:PORT".

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;

  /// @pre `validate()` is none.
  [[nodiscard]] std::vector<database_port> ports() const;
};

} // namespace troupe::router::redis
