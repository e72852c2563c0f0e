/// The RocksDB implementation of `store`, the database to which a replica applies its Raft log.
/// Also has the stores' shared memory budget, and a predictor of cache hits.
///
/// Applied batches go into a buffer in memory. A flush begins a new buffer, and adds the old one
/// to the database as one file, which also has the position of its last record. RocksDB's own log
/// and memory tables are not used. After a crash the store has the state of some flush, and the
/// shard's log has the later records (docs/internals/formats/store.md,
/// docs/internals/decisions/0002-log-as-durability.md).
///
/// After the first failed change, all later changes and flushes fail with the same error.
/// The caller must end the process. A read that fails throws `unreadable_row`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/store.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/change_buffer.hpp"
#include "storage/store/rocksdb_expiry.hpp"
#include "storage/store/rocksdb_failure.hpp"
#include "storage/store/rocksdb_rows.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <rocksdb/db.h>

namespace troupe::storage {

/// The memory that the buffers of all stores of a node share. Thread-safe.
///
/// Background flushes normally keep the stores below the budget. If the disk does not keep up, a
/// store waits for a flush before it accepts more changes.
class buffer_budget {
public:
  explicit buffer_budget(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  [[nodiscard]] std::size_t used_bytes() const { return used_bytes_; }

  /// One store's use of the budget, which the store reports with `set`.
  class share : public noncopyable {
  public:
    explicit share(std::shared_ptr<buffer_budget> of) : of_{std::move(of)} {
      ++of_->share_count_;
    }
    ~share() {
      set(0);
      --of_->share_count_;
    }

    void set(std::size_t bytes) { of_->used_bytes_ += bytes - bytes_.exchange(bytes); }

    /// Whether the store must be flushed before it takes more. A quarter of the budget is left
    /// to stores with few changes, because flushing these would free little.
    [[nodiscard]] bool is_exceeded() const {
      const auto quarter = of_->bytes_max_ / 4;
      return of_->used_bytes_ >= 3 * quarter && bytes_ >= quarter / of_->share_count_;
    }

  private:
    std::shared_ptr<buffer_budget> of_;
    std::atomic<std::size_t> bytes_ = 0;
  };

private:
  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_bytes_ = 0;
  std::atomic<std::size_t> share_count_ = 0;
};

/// Predicts whether a cache-only lookup is likely to save a read from disk.
///
/// A miss costs nearly half as much as the read that follows it. So while more than three of four
/// lookups miss, only a sample is tried. Thread-safe; a lost update does no harm.
class cache_odds {
public:
  [[nodiscard]] bool is_worth_a_look() {
    return doubt_.load(std::memory_order_relaxed) < doubt_max - 2 * weight_of_success
           || skipped_.fetch_add(1, std::memory_order_relaxed) % sample_interval == 0;
  }

  /// Reports whether a cache-only lookup has missed.
  void looked(bool has_failed) {
    const auto next
      = doubt_.load(std::memory_order_relaxed) + (has_failed ? 1 : -weight_of_success);
    doubt_.store(std::clamp(next, 0, doubt_max), std::memory_order_relaxed);
  }

private:
  static constexpr int doubt_max = 64;
  static constexpr int weight_of_success = 3;
  static constexpr unsigned sample_interval = 16;

  std::atomic<int> doubt_ = 0;
  std::atomic<unsigned> skipped_ = 0;
};

class rocksdb_store final : public store {
public:
  /// Opens the database `name` in `directory`. `options` say whether it may be created. `env` must
  /// be `options.env`, with the layers that `rocksdb_engine` gives it.
  [[nodiscard]] static expected<std::shared_ptr<rocksdb_store>> open(
    rocksdb::Options options, std::shared_ptr<rocksdb::Env> env,
    std::shared_ptr<buffer_budget> budget, const std::string& directory,
    const std::string& name);

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  [[nodiscard]] memory_read try_get(slot_space in, std::string_view key) const override;
  [[nodiscard]] std::vector<std::optional<row>>
  get_many(std::span<const row_place> places, std::size_t bytes_max) const override;
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;
  [[nodiscard]] std::unique_ptr<row_view> snapshot() const override;

  [[nodiscard]] expected<applied_state> load() override;
  [[nodiscard]] error apply(const apply_batch& batch) override;
  [[nodiscard]] std::uint64_t next_expiry_ms() const override {
    return expiries_.next_ms();
  }
  [[nodiscard]] expected<expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) override;
  [[nodiscard]] expected<position> flush() override;
  [[nodiscard]] std::size_t buffered_bytes() const override { return open_bytes_; }
  [[nodiscard]] bool has_much_garbage() const override;
  /// Compacts one key range, and returns the next `from`; empty at the end. The last call fails
  /// with `ec::busy` if a full disk made it skip ranges.
  [[nodiscard]] expected<std::string> compact(const std::string& from) override;
  [[nodiscard]] expected<store_copy> copy_to(const std::string& name) override;
  [[nodiscard]] std::function<std::uint64_t()> digest_of_now() const override;
  [[nodiscard]] std::vector<store_file> files() const override;
  [[nodiscard]] error check_file(const store_file& x) const override;
  [[nodiscard]] double merge_debt() const override;

private:
  /// Changes whose rows are prefetched together.
  struct change_group {
    static constexpr std::size_t count_max = 16;
    std::array<std::string, count_max> texts;
    std::array<hashed_key, count_max> keys; // Hashes of `texts`.
    std::array<effect_view, count_max> changes;
    std::size_t count = 0;
  };

  rocksdb_store(
    std::string directory, std::shared_ptr<rocksdb::Env> env,
    std::unique_ptr<rocksdb::DB> rows, std::shared_ptr<rocksdb_failure> failure,
    std::shared_ptr<buffer_budget> budget);

  /// @pre `buffers_mutex_` or `change_mutex_` is locked.
  [[nodiscard]] rocksdb_rows published_rows() const;
  [[nodiscard]] rocksdb_rows present_rows() const;
  [[nodiscard]] std::unique_ptr<rocksdb_snapshot> make_snapshot() const;

  [[nodiscard]] error load_first_rows();
  [[nodiscard]] error leave_sequence_zero();
  [[nodiscard]] error load_dedup(dedup_table& out) const;

  /// Returns the value of one of the store's own rows in files; empty if there is none.
  [[nodiscard]] expected<std::string> read_own(const std::string& key) const;

  // All of these need `change_mutex_`.
  void take(const record& x);
  void take_group();
  void take(const hashed_key& key, const effect_view& x);
  void take(const dedup_changes& x);
  void take_patch(const hashed_key& key, std::string_view header, const effect_view& x);
  void put_own(const std::string& key, const std::string& value);
  void publish();

  void open_all_files();
  /// @pre `flush_mutex_` is locked, and no flush has failed.
  void delete_replaced_files();
  [[nodiscard]] error make_room();
  /// @pre `flush_mutex_` is locked.
  [[nodiscard]] expected<position> flush_alone();

  std::string directory_; // The directory of the replica.
  std::shared_ptr<rocksdb_failure> failure_;
  std::shared_ptr<rocksdb::Env> env_;
  std::unique_ptr<rocksdb::DB> rows_;
  buffer_budget::share memory_;

  // The four mutexes are locked in this order. Readers take only the last one, and nobody waits
  // for the disk with it.
  std::mutex compaction_mutex_;
  bool lacked_room_ = false; // Since the last compaction began.

  std::mutex flush_mutex_;
  space_set expiring_spaces_;

  std::mutex change_mutex_;
  position applied_;
  shard_config config_;
  slot_ownership slots_;
  std::vector<epoch_start> epochs_;
  expiry_search expiries_;
  change_group group_;
  std::size_t flushing_bytes_ = 0;

  mutable std::mutex buffers_mutex_; // Replacing a buffer needs `change_mutex_`, too.
  std::shared_ptr<change_buffer> open_ = std::make_shared<change_buffer>();
  std::shared_ptr<change_buffer> flushing_; // May be null.

  mutable cache_odds odds_;
  std::atomic<bool> files_are_open_ = false;
  std::atomic<std::size_t> open_bytes_ = 0;
  std::atomic<std::uint64_t> deleted_bytes_ = 0; // Since the last compaction began.
  mutable std::atomic<bool> has_looked_for_garbage_ = false;
  mutable std::atomic<bool> may_have_debt_ = true; // Only flushes add files.
};

} // namespace troupe::storage
