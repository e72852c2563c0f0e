// Frees the space of deleted rows. Part of `rocksdb_store`.
#include "storage/store/rocksdb_store.hpp"

#include <algorithm>
#include <vector>

#include <rocksdb/metadata.h>

namespace troupe::storage {

namespace {

// About a second of work, after which the caller can do something else, or end.
constexpr auto compaction_step_bytes = std::uint64_t{64} << 20;

} // namespace

expected<std::string> rocksdb_store::compact(const std::string& from) {
  auto tables = std::vector<rocksdb::LiveFileMetaData>{};
  rows_->GetLiveFilesMetaData(&tables);
  std::erase_if(tables, [&](const auto& x) { return x.largestkey <= from; });
  std::ranges::sort(
    tables, {},
    [](const rocksdb::LiveFileMetaData& x) -> const auto& { return x.largestkey; });
  auto next = std::string{};
  auto bytes = std::uint64_t{0};
  for (std::size_t i = 0; i + 1 < tables.size() && next.empty(); ++i) {
    bytes += tables[i].size;
    if (bytes >= compaction_step_bytes)
      next = tables[i].largestkey;
  }
  auto options = rocksdb::CompactRangeOptions{};
  options.exclusive_manual_compaction = false;
  options.allow_write_stall
    = true; // Otherwise it waits for the files that it would merge.
  const auto first = rocksdb::Slice{from};
  const auto last = rocksdb::Slice{next};
  const auto status = rows_->CompactRange(
    options, from.empty() ? nullptr : &first, next.empty() ? nullptr : &last);
  if (auto trouble = failure_->note(status, "compacting"))
    return trouble;
  return next;
}

} // namespace troupe::storage
