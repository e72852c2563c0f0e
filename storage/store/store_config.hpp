/// Memory and background threads that all stores of a node share. `keys()` describes the
/// settings.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "storage/store/memory_plan.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace troupe::storage {

struct store_config {
  std::size_t block_cache_bytes = automatic_bytes;
  std::size_t write_buffer_bytes = automatic_bytes;
  std::uint32_t background_thread_count = 2;

  // No settings: they follow from the budgets of the node.
  std::size_t open_files_max = 256;               ///< Of each store.
  std::optional<std::uint64_t> merge_bytes_max{}; ///< None: RocksDB's own sizes.

  /// Returns it with the sizes of `plan` in place of automatic ones.
  [[nodiscard]] store_config following(const memory_plan& plan) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::storage
