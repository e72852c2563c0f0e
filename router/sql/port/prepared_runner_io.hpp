/// Executes one client's prepared statements in the SQL proxy. A statement on sharded tables is
/// prepared on empty tables of the same definition, and executed as text with its values. Any other
/// statement is prepared in each server group (a master with its slaves) that executes it.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

class prepared_runner final : public dispatcher_component {
public:
  using dispatcher_component::dispatcher_component;

  void reset() { statements_ = {}; }
  [[nodiscard]] std::size_t held_bytes() const { return statements_.held_bytes(); }

  void prepare();                              ///< Begins COM_STMT_PREPARE.
  void note_prepared(std::string_view answer); ///< Records the server's answer to that.
  void take_prepared_command();                ///< Begins any other COM_STMT command.
  /// Copies the statement to the session `to`. False: COM_STMT_SEND_LONG_DATA went to another one.
  [[nodiscard]] bool share_prepared(branch& to);
  /// Starts the execution again, with literals in place of the parameters.
  void put_parameters();
  [[nodiscard]] bool is_bulk() const { return texts_.size() > 1; }
  void plan_bulk(); ///< Plans all parameter rows of a bulk execution, and runs one write.
  void command_ended(); ///< Frees the buffers of the command.

private:
  void close_prepared(std::size_t from);

  prepared_statements statements_;
  std::uint32_t number_ = 0;       // The statement that the current command names.
  std::vector<std::string> texts_; // That statement with each row of parameters.
  bulk_write bulk_;
};

} // namespace troupe::sql
