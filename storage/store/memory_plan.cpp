#include "storage/store/memory_plan.hpp"

#include <algorithm>

namespace troupe::storage {

// The caches get half of what is left. The other half is for records on their way, for
// merges of files, and for memory that the allocator has not returned yet.
memory_plan plan_memory(std::uint64_t budget_bytes, std::uint64_t client_bytes) {
  constexpr auto least = std::uint64_t{8} << 20;
  // More would hardly save work, and a start after a crash applies that much again.
  constexpr auto buffer_bytes_max = std::uint64_t{128} << 20;
  const auto left = budget_bytes - std::min(budget_bytes, client_bytes + program_bytes);
  return {
    .row_table_bytes = std::max(left / 4, 2 * least),
    .block_cache_bytes = std::max(left / 8, least),
    .write_buffer_bytes = std::clamp(left / 8, least, buffer_bytes_max),
    // With their rows, these records take more than twice as much.
    .backlog_bytes = std::max(left / 8, 4 * least)};
}

} // namespace troupe::storage
