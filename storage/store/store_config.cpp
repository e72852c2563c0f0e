#include "storage/store/store_config.hpp"

#include "actors/base/config.hpp"

#include <algorithm>

namespace troupe::storage {

// The caches get half of what is left. The other half is for entities, for records on their way,
// for merges of files, and for memory that the allocator has not returned yet.
memory_plan plan_memory(std::uint64_t budget_bytes, std::uint64_t client_bytes) {
  constexpr auto least = std::uint64_t{8} << 20;
  // More would hardly save work, and a start after a crash applies that much again.
  constexpr auto buffer_bytes_max = std::uint64_t{128} << 20;
  constexpr auto entity_bytes_min = 4 * least;
  const auto fixed = client_bytes + program_bytes + entity_bytes_min;
  const auto left = budget_bytes - std::min(budget_bytes, fixed);
  return {
    .row_table_bytes = std::max(left / 4, 2 * least),
    .block_cache_bytes = std::max(left / 8, least),
    .write_buffer_bytes = std::clamp(left / 8, least, buffer_bytes_max),
    // With their rows, these records take more than twice as much.
    .backlog_bytes = std::max(left / 8, 4 * least),
    .entity_bytes = std::max(left / 8, entity_bytes_min)};
}

const std::vector<config_key>& store_config::keys() {
  using c = store_config;
  constexpr auto key = config_section<c>{"storage"};
  static const auto result = std::vector{
    or_automatic(
      &c::block_cache_bytes,
      key.bytes(
        "block_cache_bytes", &c::block_cache_bytes, {mib(1), gib(1'024)},
        "Memory for recently read rows and their indexes, shared by all shards of this "
        "node. Larger reads less from the disk. auto follows limits.memory.")),
    or_automatic(
      &c::write_buffer_bytes,
      key.bytes(
        "write_buffer_bytes", &c::write_buffer_bytes, {mib(4), gib(64)},
        "Memory for rows that are not yet written to RocksDB files, shared by all shards of "
        "this node. Larger writes fewer and larger files, which saves merging later; after "
        "a crash, about this much must be replayed from the log. auto follows limits.memory, "
        "up to 128 MiB.")),
    // One thread to flush and one to merge: a long merge must not delay every flush.
    key(
      "background_threads", &c::background_thread_count, {2, 64},
      "Number of threads that write RocksDB files and merge them. More keep up with "
      "heavier writing, and take processor and disk time from the rest of the node.")};
  return result;
}

store_config store_config::following(const memory_plan& plan) const {
  auto result = *this;
  result.block_cache_bytes = size_or(block_cache_bytes, plan.block_cache_bytes);
  result.write_buffer_bytes = size_or(write_buffer_bytes, plan.write_buffer_bytes);
  return result;
}

} // namespace troupe::storage
