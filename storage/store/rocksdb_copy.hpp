/// Verifies and reads *copies*: snapshots of a shard's database, for backups and lagging replicas.
/// A copy is a RocksDB checkpoint: the immutable SST files are hard-linked, the others are copied.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/position.hpp"
#include "storage/model/record.hpp"
#include "storage/model/slot_ownership.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Verifies all checksums of the copy in `path`, and returns the Raft log position that it has
/// applied. Fails with `ec::corrupt` if it is damaged or incomplete. Changes none of its files.
[[nodiscard]] expected<position> check_copy(const std::string& path);

/// Returns the hash slots that the shard owned at the moment of the copy.
[[nodiscard]] expected<slot_ownership> slots_of_copy(const std::string& path);

/// Returns the version of the shard's data format at the moment of the copy.
[[nodiscard]] expected<std::uint32_t> format_of_copy(const std::string& path);

/// Called for a row of a copy. An error ends the reading.
using copied_row_visitor
  = std::function<error(slot_space in, std::string_view key, row value)>;

/// Visits the rows of all slots that the copy serves, ordered by slot, key space and key.
[[nodiscard]] error read_copy(const std::string& path, const copied_row_visitor& visit);

/// Calls `use` with the rows of the copy in `path`, and returns its error. A row that cannot be
/// read ends `use`, and is the error.
[[nodiscard]] error with_rows_of_copy(
  const std::string& path, const std::function<error(const row_view&)>& use);

} // namespace troupe::storage
