/// Applies `guard_sql` to the commands of an executor. It also fetches the texts that only a server
/// has: the bodies of procedures, and computed statements. Runs on the port's loop.
#pragma once

#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/guard.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sql {

class executor;

class command_guard {
public:
  command_guard(executor& owner, servers& group) : owner_{owner}, servers_{group} {}

  /// Begins a command. Returns true if it has changed `payload`.
  [[nodiscard]] bool begin(const request& x, std::string& payload);

  /// Returns true if the command has been refused, or `executor::work` will be called again.
  [[nodiscard]] bool holds_command();

  /// Whether `compute` has to be called when the writer is ready for the command.
  [[nodiscard]] bool must_compute() const { return !expression_.empty(); }

  /// Reads the text that the command would prepare, and calls `executor::work`.
  void compute(server_connection& writer);

  /// Returns an error if the server's answer shows that the session must not go on.
  [[nodiscard]] std::optional<sql_error> judge(const answer_end& x) const;

private:
  void take(const guard_verdict& x, const std::string& database);

  executor& owner_;
  servers& servers_;
  std::optional<sql_error> refusal_;
  std::vector<table_name> calls_;
  std::size_t judged_calls_ = 0;
  std::string expression_;
  bool runs_program_ = false;
  bool sets_log_bin_ = false;
  time_point deadline_; // Until then, the command waits for a server.
};

} // namespace troupe::sql
