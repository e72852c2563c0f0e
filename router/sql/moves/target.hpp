/// The connections of a mover to the group that gets a schema.
#pragma once

#include "actors/base/address.hpp"
#include "router/sql/keeper/channel.hpp"
#include "router/sql/moves/binlog.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// A server's lock. The mover that has it may change the server.
inline constexpr auto move_lock = std::string_view{"troupe_move"};

class move_target {
public:
  /// Connects to a slave, or to the master.
  using connector
    = std::function<std::unique_ptr<channel>(const std::optional<actors::address>&)>;

  /// Ends the connections of other movers to the master.
  explicit move_target(connector connect);

  /// For definitions and queries. Rows pass through another connection, because `BINLOG`
  /// changes the settings of its session.
  [[nodiscard]] channel& control() { return *control_; }

  /// Takes a statement of any size.
  void write(const std::string& statement);

  void apply(const std::vector<log_statement>& statements, bool commits);

  /// Connects to those that it has not tried yet.
  void meet_slaves(const std::vector<actors::address>& slaves);

  /// Waits until those that replicate have all that the master has. Ports read from them.
  void await_slaves();

private:
  void open_writer();
  void widen_writer();
  void describe_events();
  void commit();

  connector connect_;
  std::unique_ptr<channel> control_;
  std::unique_ptr<channel> writer_;
  std::size_t statement_bytes_max_ = 0; // Of `writer_`.
  bool is_in_transaction_ = false;
  std::string format_;
  std::map<std::string, std::unique_ptr<channel>> slaves_; // Null: it does not answer.
};

} // namespace troupe::sql
