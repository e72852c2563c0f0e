/// Settings for the memory and threads that all *stores* (RocksDB databases) of a node share.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// The sizes of the caches and buffers of storage, as they follow from the memory of a node.
/// The defaults are for programs that have no budget, such as the simulator.
struct memory_plan {
  std::size_t row_table_bytes = std::size_t{256} << 20; ///< Row caches of shard leaders.
  std::size_t block_cache_bytes = std::size_t{64} << 20;
  std::size_t write_buffer_bytes = std::size_t{32} << 20;
  /// Committed records of all shards that their stores have not applied yet.
  std::size_t backlog_bytes = std::numeric_limits<std::size_t>::max();
  std::size_t entity_bytes = std::size_t{256} << 20; ///< The entities of all services.
};

/// The memory that a node needs besides its clients, caches, entities and log records.
inline constexpr auto program_bytes = std::uint64_t{96} << 20;

/// Divides a node's memory budget, of which clients may take `client_bytes`. Each size has a
/// minimum, so the plan may exceed a small budget.
[[nodiscard]] memory_plan
plan_memory(std::uint64_t budget_bytes, std::uint64_t client_bytes);

/// The value of a setting that follows the plan. Its text is "auto".
inline constexpr auto automatic_bytes = std::numeric_limits<std::size_t>::max();

[[nodiscard]] inline std::size_t size_or(std::size_t setting, std::size_t planned) {
  return setting == automatic_bytes ? planned : setting;
}

/// Extends `sized`, the configuration key of `member`, to also accept "auto".
template <class Config>
[[nodiscard]] config_key
or_automatic(std::size_t Config::*member, const config_key& sized) {
  auto result = sized;
  result.range = "auto, or " + sized.range;
  result.read = [member, read = sized.read](config_set& all, std::string_view text) {
    if (text != "auto") {
      const auto why = read(all, text);
      return why ? fail(code_of(why), sentence_of(why) + "; auto is allowed, too") : why;
    }
    all.of<Config>().*member = automatic_bytes;
    return error{};
  };
  result.print = [member, print = sized.print](const config_set& all) {
    return all.of<Config>().*member == automatic_bytes ? std::string{"auto"} : print(all);
  };
  result.check = [member, check = sized.check](const config_set& all) {
    return all.of<Config>().*member == automatic_bytes ? error{} : check(all);
  };
  return result;
}

struct store_config {
  std::size_t block_cache_bytes = automatic_bytes;  ///< RocksDB's cache of read rows.
  std::size_t write_buffer_bytes = automatic_bytes; ///< For rows not yet in files.
  std::uint32_t background_thread_count = 2; ///< Threads that write and compact files.

  // Not configurable: these follow from the budgets of the node.
  std::size_t open_files_max = 256;               ///< Applies to each store.
  std::optional<std::uint64_t> merge_bytes_max{}; ///< Compaction size. None: the default.

  /// Returns a copy of the settings in which the sizes of `plan` replace the automatic ones.
  [[nodiscard]] store_config following(const memory_plan& plan) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::storage
