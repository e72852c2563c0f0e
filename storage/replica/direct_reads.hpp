/// Lease reads of the in-memory rows of a shard's master (Raft's leader) from any thread, without a
/// message or a lock. Create a `read_batch`, and a `direct_rows` for each command: check `is_open`,
/// read the rows, and call `finish`.
///
/// A read is linearizable for these reasons:
///
/// - The lease was valid at a time after the read had arrived. So no later master had
///   committed anything when it arrived.
/// - The master's row cache (*table*) has the newest version of each row that it has at all.
/// - The read takes the commit position before it looks at rows, and shows no row that is
///   newer. So all its rows are those of that position.
///
/// If a read cannot be answered in this way, the caller sends it to the replica.
///
/// Source: docs/internals/decisions/0010-row-table.md.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/slot_ownership.hpp"
#include "storage/replica/grace_periods.hpp"
#include "storage/replica/reader.hpp"
#include "storage/replica/time_budget.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

namespace troupe::storage {

class row_index;

/// What other threads know of a master that serves reads. Only the atomics change. For any other
/// change, the permit is replaced.
struct read_permit {
  std::shared_ptr<const row_index> rows{}; ///< The hash index of the table.
  epoch at{};                              ///< The master's Raft term.
  shard_id shard{};
  slot_ownership slots{};             ///< The hash slots that the shard owns.
  std::optional<slot_range> moving{}; ///< Slots whose migration is logged, not applied.
  actors::wall_trust trust_min{}; ///< How well verified a reader's wall clock must be.
  counter* reads = nullptr;       ///< The metric that counts reads. May be null.
  duration budget{};              ///< The time limit for the reads of a batch.

  std::atomic<time_point> lease_end{time_point::min()};
  std::atomic<lsn> commit{};

  [[nodiscard]] bool serves(slot x) const {
    return slots.serves(x) && !(moving && moving->contains(x));
  }
};

class row_block;
class row_index;

/// The first row that a command reads.
struct wanted_row {
  const replica_reader* from = nullptr; ///< The replica, or null. Must outlive the batch.
  slot_space in{};                      ///< Hash slot and key namespace.
  std::string_view key{};

  // Set by `read_batch::prefetch`, so that the key is hashed only once.
  const row_index* index = nullptr;
  std::uint32_t hash = 0;
};

/// Reads that have arrived together. No master frees a row while a batch exists, so its thread
/// must not wait for anything meanwhile.
class read_batch : public noncopyable {
public:
  /// `trust` says how well the node's wall clock is verified; `watch` measures elapsed time.
  /// @pre `now` and `trust` were read after the reads, and any answers they awaited, had arrived.
  read_batch(time_point now, actors::wall_trust trust, const stopwatch* watch = nullptr)
      : now_{now}, trust_{trust}, budget_{watch} {}
  ~read_batch();

  /// Lets the processor fetch all these rows at the same time. They may be of several shards.
  void prefetch(std::span<wanted_row> rows) const;

private:
  friend class direct_rows;

  /// Reads that are not added to their metric yet, which all threads share.
  struct tally {
    counter* metric = nullptr;
    std::uint64_t count = 0;
  };

  void count(const read_permit& of);

  read_section section_;
  time_point now_;
  actors::wall_trust trust_;
  time_budget budget_; // When it is spent, long reads go to the replica.
  std::array<tally, 16> tallies_{};
};

/// The rows of one slot, for one command.
class direct_rows final : public row_view, public row_prefetcher {
public:
  /// `terms` is the required consistency. `batch` and the key of `first` must outlive the view.
  direct_rows(read_batch& batch, const wanted_row& first, const read_terms& terms);

  /// Whether the replica is a master that may answer with these terms. If not, nothing else
  /// may be called.
  [[nodiscard]] bool is_open() const { return permit_ != nullptr; }

  /// Counts the read, and returns the newest record that its reply may show. Returns none if
  /// the reply must be discarded, because a row was not in the table or not committed.
  [[nodiscard]] std::optional<position> finish();

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  [[nodiscard]] std::optional<row_ref>
  read(slot_space in, std::string_view key, row_copies& copies) const override;
  [[nodiscard]] bool lacks_rows() const override { return lacks_rows_; }
  [[nodiscard]] bool has_time(duration ahead) const override;
  void prefetch(
    slot_space in, std::string_view prefix,
    std::span<const std::string_view> suffixes) const override;

  /// Only the replica can scan, so this counts as a missing row.
  void scan(slot_space, std::string_view, const row_visitor&) const override {
    lacks_rows_ = true;
  }

private:
  [[nodiscard]] std::optional<row_ref> look_up(slot_space in, std::string_view key) const;

  read_batch* batch_;
  wanted_row first_;
  const read_permit* permit_ = nullptr;
  lsn commit_;
  mutable bool lacks_rows_ = false;
};

} // namespace troupe::storage
