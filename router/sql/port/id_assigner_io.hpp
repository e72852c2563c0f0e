/// Serves AUTO_INCREMENT in sharded tables for one client of the SQL proxy: reserves new ids,
/// checks that the client's own ids are unique in all shards, and tracks LAST_INSERT_ID() across
/// servers.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace troupe::sql {

class id_assigner final : public dispatcher_component {
public:
  using dispatcher_component::dispatcher_component;

  void reset() {
    has_set_insert_id_ = false;
    insert_id_ = insert_id_stamp_ = 0;
  }
  void next_statement() { ++stamp_; } ///< Call it when a statement begins.

  /// Whether the plan has its ids. If not, gets them and calls `again`, or fails the statement.
  [[nodiscard]] bool has_values(const plan& x, const step& again);
  /// Sets LAST_INSERT_ID() in the server session `to`, for a statement that may read or change it.
  void give_insert_id(branch& to, const step& then);
  /// Does that before an insert, if `to` has an outdated value. The statement may give exactly that
  /// id to a row, and the server's answers would then be those for a generated id.
  void prepare_insert(branch& to, const step& then);
  void note_ids(const command_ending& x); ///< Records the insert id of a shard's answer.
  void note_plain(); ///< Does the same for a statement that was forwarded unchanged.

  [[nodiscard]] bool has_insert_id() const { return insert_id_stamp_ != 0; }
  /// Whether the client has assigned the variable `insert_id`.
  [[nodiscard]] bool has_set_insert_id() const { return has_set_insert_id_; }
  /// Returns the first id that the current statement has generated.
  [[nodiscard]] std::optional<std::uint64_t> generated_now() const {
    return insert_id_stamp_ == stamp_ ? std::optional{insert_id_} : std::nullopt;
  }

private:
  [[nodiscard]] bool may_insert(
    const std::string& database, const std::string& table, std::string_view column,
    const step& again);
  void ask_for_ids(id_request wanted, const step& again);
  void look_for_ids(const id_request& x, const std::string& index, const step& then);
  void find_insert_id(std::size_t from, std::function<void(std::uint64_t)> done);

  std::uint64_t stamp_ = 0;     // Counts statements.
  std::uint64_t insert_id_ = 0; // A branch may have a newer one.
  std::uint64_t insert_id_stamp_ = 0;
  std::uint64_t generated_stamp_ = 0; // When troupe has generated an id last.
  bool has_set_insert_id_ = false;
  std::set<std::string> allowed_inserts_; // A server has prepared these for the client.
};

} // namespace troupe::sql
