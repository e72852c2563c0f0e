/// Which servers of a supervised SQL group are master and slaves, as the catalog publishes it under
/// the key `sql/<group>/roles`. roles_wire.cpp has the functions.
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
  bool checks_hosts = false; ///< The default of `sql.check_hosts` for this group.
  bool operator==(const published_roles&) const = default;
};

[[nodiscard]] std::string_view to_string(published_roles::state x);

/// Returns the key of the entry.
[[nodiscard]] std::string roles_key(std::string_view group);

/// Fails with ec::malformed.
[[nodiscard]] expected<published_roles> read_sql_roles(std::string_view value);

/// The entry of a group without a supervisor, for tests.
[[nodiscard]] std::string print_sql_roles(const published_roles& x);

} // namespace troupe::sql
