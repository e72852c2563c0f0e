/// Copies of a RocksDB database: its files as of one moment.
///
/// A copy is a RocksDB checkpoint: the immutable SST files are hard-linked, the other files
/// are copied.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/position.hpp"
#include "storage/model/record.hpp"
#include "storage/model/slot_ownership.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Reads all of the copy in `path`, compares its checksums, and returns its position. Fails
/// with `ec::corrupt` if it is damaged or incomplete. Changes none of its files.
[[nodiscard]] expected<position> check_copy(const std::string& path);

/// Returns the slots of the shard at the moment of the copy.
[[nodiscard]] expected<slot_ownership> slots_of_copy(const std::string& path);

/// Returns the format level of the shard at the moment of the copy.
[[nodiscard]] expected<std::uint32_t> format_of_copy(const std::string& path);

/// Called for a row of a copy. An error ends the reading.
using copied_row_visitor
  = std::function<error(slot_space in, std::string_view key, row value)>;

/// Visits the rows of all slots that the copy in `path` serves, in the order of slots, spaces
/// and keys.
[[nodiscard]] error read_copy(const std::string& path, const copied_row_visitor& visit);

/// Calls `use` with the rows of the copy in `path`, and returns its error. A row that cannot be
/// read ends `use`, and is the error.
[[nodiscard]] error with_rows_of_copy(
  const std::string& path, const std::function<error(const row_view&)>& use);

} // namespace troupe::storage
