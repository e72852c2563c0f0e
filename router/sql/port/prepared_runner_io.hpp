/// Executes the prepared statements of one SQL client across server groups. A statement on sharded
/// tables is prepared on their empty models, and executed as a text with its values. Any other
/// statement is prepared in each group that executes it.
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

  /// These two begin and end COM_STMT_PREPARE.
  void prepare();
  void note_prepared(std::string_view answer);
  /// Begins any other COM_STMT command.
  void take_prepared_command();
  /// Copies the statement to a branch. Returns false if its long data is in another one.
  [[nodiscard]] bool share_prepared(branch& to);
  /// Starts the execution again, with literals in place of the parameters.
  void put_parameters();
  [[nodiscard]] bool is_bulk() const { return texts_.size() > 1; }
  void plan_bulk();
  void command_ended();

private:
  void close_prepared(std::size_t from);

  prepared_statements statements_;
  std::uint32_t number_ = 0;       // The statement that the current command names.
  std::vector<std::string> texts_; // That statement with each row of parameters.
  bulk_write bulk_;
};

} // namespace troupe::sql
