/// Gives ports their blocks of ids, and admits the ids that programs give themselves.
///
/// A server sees duplicates only within one slot. So a given id needs the word of each port that it
/// will not write the id elsewhere, and is then looked up in the other slots. An id above the
/// counter needs neither. docs/internals/sql-port.md has the reasoning.
#pragma once

#include "router/sql/keeper/work.hpp"
#include "router/sql/port/keeper_messages.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace troupe::sql {

/// For one table and one keeper.
class id_allocator {
public:
  /// As `TakeSqlIds`.
  [[nodiscard]] keeper_reply take(sql::world& world, const id_wish& x);

private:
  struct finder;

  void find_rows(
    sql::world& world, const sharding_map& map, const id_wish& x, keeper_reply& reply);

  std::weak_ptr<finder> finder_;
  std::string index_; // The unique one that has only the id, unless that is the key.
  std::uint64_t map_version_ = 0; // At which `index_` was read.
};

} // namespace troupe::sql
