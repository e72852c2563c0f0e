/// Uploads and downloads one shard of an incremental backup. Each backup adds a *layer* of changed
/// rows to the layers of the previous (*parent*) backup. An upload compares all rows with the
/// parent's row hashes. Both are in key order, so memory does not depend on the number of rows.
#pragma once

#include "storage/repository/backup_list.hpp"
#include "storage/repository/repository.hpp"

#include <cstddef>
#include <functional>
#include <string_view>

namespace troupe::storage {

/// Receives one row. Returning an error stops the iteration.
using raw_row_visitor
  = std::function<error(std::string_view key, std::string_view value)>;

/// Visits all rows in the order of their keys. It may be called twice.
using raw_row_source = std::function<error(const raw_row_visitor&)>;

/// When a parent has this many layers, the next backup merges the newer ones into its own.
inline constexpr auto row_layers_max = std::size_t{16};

/// Returns how many layers of `parent` the next backup keeps. Its own layer replaces the others.
[[nodiscard]] std::size_t layers_to_keep(const shard_index& parent);

/// Uploads the rows that differ from the parent. The caller sets `at` and `slots` of the result.
[[nodiscard]] expected<stored_shard> upload_rows(
  const repository& to, const backup_run& run, shard_id shard,
  const raw_row_source& rows);

/// Downloads and visits the shard's rows. Their total checksum is verified after the last visit.
[[nodiscard]] error download_rows(
  const repository& from, const backup_list& of, const stored_shard& shard,
  const raw_row_visitor& visit, const download_progress& progress = {});

} // namespace troupe::storage
