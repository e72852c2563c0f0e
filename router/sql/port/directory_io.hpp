/// The clients of all nodes, for the process list and KILL. Runs on the loop of the port.
#pragma once

#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/process_list.hpp"

#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace troupe::sql {

class directory {
public:
  /// Asks the ports of all nodes, and calls its second argument once, on the loop.
  using asker
    = std::function<void(const clients_query&, std::function<void(process_list)>)>;

  /// @pre `config` outlives it.
  directory(const sql::config& config, asker ask)
      : config_{config}, ask_{std::move(ask)} {}

  /// The clients that `by` may see, by its rights at `servers`.
  void list(
    sql::servers& servers, const credentials& by, bool only_locking,
    std::function<void(process_list)> done);

  /// Ends statements or connections, as far as `by` may. `done` gets an error if not.
  void kill(
    sql::servers& servers, const credentials& by, const sql_kill& x,
    std::function<void(const std::optional<sql_error>&)> done);

  /// Equal for ports before the same servers.
  [[nodiscard]] std::string servers_name() const;

private:
  [[nodiscard]] clients_query question(sql::servers& servers) const;

  const sql::config& config_;
  asker ask_;
};

} // namespace troupe::sql
