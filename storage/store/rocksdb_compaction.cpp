// Frees the space of deleted rows. Part of `rocksdb_store`.
#include "actors/base/posix_thread.hpp"
#include "storage/store/rocksdb_merges.hpp"
#include "storage/store/rocksdb_store.hpp"

#include <utility>

#include <rocksdb/table_properties.h>

namespace troupe::storage {

namespace {

// Less is not worth a compaction.
constexpr auto garbage_bytes_min = std::uint64_t{256} << 10;

} // namespace

// The threshold is a third, so a compaction writes at most twice as much as it frees.
bool rocksdb_store::has_much_garbage() const {
  auto tables = rocksdb::TablePropertiesCollection{};
  if (!rows_->GetPropertiesOfAllTables(&tables).ok())
    return false;
  auto all = rocksdb::TableProperties{};
  for (const auto& [name, x] : tables)
    all.Add(*x);
  // What a range has deleted before the store was opened is not known.
  const auto is_first = !has_looked_for_garbage_.exchange(true);
  const auto bytes = all.raw_key_size + all.raw_value_size;
  if (bytes < garbage_bytes_min || all.num_deletions == 0)
    return false;
  return 3 * all.num_deletions >= all.num_entries - all.num_deletions
         || 3 * deleted_bytes_ >= bytes || (is_first && all.num_range_deletions > 0);
}

// RocksDB deletes the inputs of a compaction at its end, unless a read or an ingestion uses them
// at that moment. Then they stay until the next compaction, which an idle store never has.
// Allowing deletions again is the only call that makes RocksDB look for such files.
void rocksdb_store::delete_replaced_files() {
  if (rows_->DisableFileDeletions().ok())
    rows_->EnableFileDeletions(false).PermitUncheckedError();
}

// A flush may be waiting for the room that this frees. So this never waits for one on a disk below
// its reserve, where the applier flushes every second anyway.
expected<std::string> rocksdb_store::compact(const std::string& from) {
  const auto compacting = std::scoped_lock{compaction_mutex_};
  if (auto failure = failure_->first())
    return failure;
  run_in_background();
  auto free_bytes = std::uint64_t{0}; // If it stays unknown, the pieces are the smallest.
  env_->GetFreeSpace(rows_->GetName(), &free_bytes).PermitUncheckedError();
  if (from.empty()) {
    const auto reserve_bytes = 4 * rows_->GetOptions().max_bytes_for_level_base;
    if (!std::exchange(lacked_room_, false) && free_bytes >= reserve_bytes)
      if (auto flushed = flush(); !flushed)
        return std::move(flushed.error());
    deleted_bytes_ = 0;
  }
  auto merged = merge_pieces(*rows_, from, free_bytes);
  if (auto failure = failure_->note(merged.status, "compacting"))
    return failure;
  // Otherwise the flush does this.
  if (const auto alone = std::unique_lock{flush_mutex_, std::try_to_lock}) {
    if (!failure_->first())
      delete_replaced_files();
    open_all_files();
  }
  lacked_room_ = lacked_room_ || merged.lacked_room;
  if (merged.next.empty() && lacked_room_)
    return fail(ec::busy, directory_ + ": the disk has no room to merge some files");
  return std::move(merged.next);
}

} // namespace troupe::storage
