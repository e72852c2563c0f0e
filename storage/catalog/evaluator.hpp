/// Executes the commands of the catalog (the cluster's versioned metadata store) on the rows of
/// shard 0 (`rows.hpp`). A put or delete keeps the replaced value in the key's history, and costs
/// O(that history). A list costs O(entries listed). Source: docs/internals/decisions/0003.
#pragma once

#include "storage/catalog/catalog.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::storage {

/// Limits the catalog's size, because the registry (a gossiped directory) copies it to every node.
/// The defaults are below the registry's limits for one publisher.
struct catalog_limits {
  /// Bytes of a value. The largest values are rules with scripts.
  std::size_t value_bytes_max = std::size_t{48} << 10;

  /// Number of entries.
  std::size_t entry_count_max = 4'000;

  /// Bytes of all keys and values, as the registry counts them.
  std::size_t entry_bytes_max = std::size_t{900} << 10;

  /// Replaced values kept for each key. More reach further back and cost disk space.
  std::size_t history_count_max = 100;

  /// Replaced values kept for all keys together, including deleted ones. Beyond it, each
  /// new one replaces the oldest of another key.
  std::size_t history_total_max = 100'000;
};

class catalog_evaluator final : public evaluator {
public:
  explicit catalog_evaluator(const catalog_limits& limits = {}) : limits_{limits} {}

  /// Returns the row changes and the encoded reply for any command. Does not apply the changes.
  [[nodiscard]] evaluation evaluate(
    const command& what, slot in, const row_view& rows,
    std::uint64_t wall_ms) const override;

  /// Returns the encoded reply to a get, list or history. The reply to a write is a refusal.
  [[nodiscard]] std::optional<std::string> query(
    const command& what, slot in, const row_view& rows,
    std::uint64_t wall_ms) const override;

private:
  catalog_limits limits_;
};

} // namespace troupe::storage
