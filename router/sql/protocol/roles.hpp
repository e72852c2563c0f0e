/// Which database servers of a replication group are master and slaves. The failover supervisor
/// publishes this for the SQL proxies in the catalog (the cluster's metadata store), under the key
/// `sql/<group>/roles`. roles_wire.cpp has the functions.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct published_roles {
  enum class state : std::uint8_t {
    serving,
    switching, ///< Another server becomes the master. New statements wait.
    lost,      ///< There is no master until an operator acts: see `failure`.
  };

  std::uint64_t epoch = 0; ///< Increases with each switch of the master.
  state what = state::serving;
  std::vector<actors::address> servers{};  ///< All members of the group.
  std::optional<actors::address> master{}; ///< None unless `serving`.
  /// The servers that are, or will be, slaves of the master. Some of them may be late or down.
  std::vector<actors::address> readers{};
  std::string failure{};     ///< Explains `lost` to operators.
  bool checks_hosts = false; ///< By default, match account hosts to client addresses.
  bool operator==(const published_roles&) const = default;
};

[[nodiscard]] std::string_view to_string(published_roles::state x);

/// Returns the group's key in the catalog.
[[nodiscard]] std::string roles_key(std::string_view group);

/// Parses the value under that key. Fails with ec::malformed.
[[nodiscard]] expected<published_roles> read_sql_roles(std::string_view value);

/// Serializes such a value, for tests of a group without a supervisor.
[[nodiscard]] std::string print_sql_roles(const published_roles& x);

} // namespace troupe::sql
