/// Executes a statement on sharded tables in the SQL proxy, as one query (*piece*) per shard.
/// Appends or merges the rows of reads, and makes a write take effect in all shards or in none.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"
#include "router/sql/port/sums.hpp"
#include "router/sql/relay/relay.hpp"

#include <cstddef>

namespace troupe::sql {

class piece_runner final : public dispatcher_component {
public:
  using dispatcher_component::dispatcher_component;

  void execute_pieces(); ///< Runs the current statement's plan, and answers the client.
  /// Rolls back the statement but not the client's transaction, and repeats or fails it.
  void undo_pieces(const sql_error& why);

  /// Counts the values that the merge has received since `restart`.
  [[nodiscard]] std::size_t merged_values() const { return merged_values_; }
  void restart() { merged_values_ = 0; } ///< Call it for each attempt at a statement.
  void drop_results() { results_ = {}; } ///< Frees the shards' answers to a write.

private:
  [[nodiscard]] bool writes_ids_beside_key() const;
  void pass_piece(std::size_t i, relay_options part, step then);
  void append_from(std::size_t i);
  void merge_round();
  void read_round(const sql::merge_round& round);
  void write_pieces();
  void write_within(const outcome_step& done);
  void answer_write();
  void lock_tables();

  write_results results_;
  std::size_t merged_values_ = 0;
};

} // namespace troupe::sql
