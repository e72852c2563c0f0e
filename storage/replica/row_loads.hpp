/// Lets requests at a shard's master (Raft leader) wait for rows that are only on disk, in the
/// database (*store*). A `turn` has the replica's state and one event's output.
/// The replica's thread must not block. So its actor has the rows loaded, and the request is then
/// retried. Later requests of the same *lane* (an ordered queue within a hash slot) wait behind it,
/// so a client's requests keep their order. Other lanes go on, and may write the same rows. So a
/// loaded row is used only if it was not written since its load began. A command that needs many
/// rows, or many attempts, goes to a worker instead (`slot_locks.hpp`).
/// A lane is *held* in the same way while `precedence`, a hook that orders commands, delays its
/// first request. This file owns `loads`, `lane_of_load`, `watched` and `held` of `mastership` (the
/// leader-only state), and `load_count` of `replica_state`.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/replica/state.hpp"

#include <chrono>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// A view of the rows that one request can read without waiting for the disk. Other rows appear
/// absent and are noted as missing. So do all further rows once the request has read many from the
/// store, because even cached reads would delay other requests.
class rows_at_hand final : public row_view, public row_prefetcher {
public:
  /// Creates a view without a time limit.
  explicit rows_at_hand(row_table& table) : table_{&table}, budget_{nullptr} {}
  /// Creates a view with a time limit, for one attempt at a request. If it `lacks_rows` afterwards,
  /// discard the result and pass the view to `load_rows_for`.
  explicit rows_at_hand(replica_state& master)
      : table_{&master.master->rows}, of_{&master}, budget_{&master.time_since} {}

  /// Lets the table evict rows, so that a batch of requests needs no more memory than one request.
  ~rows_at_hand() override;

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  [[nodiscard]] std::optional<row_ref>
  read(slot_space in, std::string_view key, row_copies& copies) const override;
  [[nodiscard]] memory_read try_get(slot_space in, std::string_view key) const override;
  [[nodiscard]] bool lacks_rows() const override {
    return !missing_.empty() || budget_.is_spent();
  }
  [[nodiscard]] bool has_time(duration ahead) const override;
  void prefetch(
    slot_space in, std::string_view prefix,
    std::span<const std::string_view> suffixes) const override;

  /// May wait for the disk. Only commands of the metadata shard scan, and their rows are few.
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;

  /// Returns the log index of the newest unapplied record whose changes were read. A scan counts as
  /// reading all unapplied records.
  [[nodiscard]] lsn newest() const { return newest_; }

  /// Whether the request has run out of time, or lacks too many rows for a load.
  [[nodiscard]] bool is_overtaxed() const;

  /// Returns the rows that it lacks, in the order of their use. A row may occur repeatedly.
  [[nodiscard]] std::vector<row_place> take_missing();

private:
  [[nodiscard]] const row_block* block_of(slot_space in, std::string_view key) const;
  [[nodiscard]] std::optional<row_ref> look_up(slot_space in, std::string_view key) const;

  row_table* table_;
  const replica_state* of_ = nullptr;
  mutable time_budget budget_;
  mutable std::size_t fetch_count_ = 0;
  mutable lsn newest_;
  mutable std::vector<row_place> missing_;
};

/// Lets the processor fetch the first rows of all these requests at the same time.
void prefetch_rows(const turn& t, std::span<const client_request> requests);

[[nodiscard]] lane_id lane_of(const replica_state& s, const client_request& request);

/// Whether the lane of `request` already waits, so that `request` must queue behind it.
[[nodiscard]] bool is_loading(const replica_state& s, const client_request& request);

/// Queues `request` until the rows that `lacking` has missed are loaded, or gives the request to a
/// worker thread. @pre its lane is not loading.
void load_rows_for(turn& t, client_request&& request, rows_at_hand& lacking);

/// Lets `request` wait behind others.
/// @pre its lane is loading.
void wait_for_load(turn& t, client_request&& request);

/// Takes the loaded rows, and retries the requests that have waited for them.
void on_rows_loaded(turn& t, const finished_load& x);

/// A hold may end without an event of the replica, so the master asks again after this time.
inline constexpr auto held_lanes_pause = duration{std::chrono::milliseconds{1}};

/// Whether `precedence` holds the request back. `arrival` is set only if it was held before.
[[nodiscard]] bool must_hold(
  const turn& t, const client_request& request, std::optional<time_point> arrival = {});

/// Makes `request` and its lane wait for `release_held_lanes`. @pre its lane is not loading.
void hold_lane(turn& t, client_request&& request);

/// Lets the held lanes of each slot go on in their order, up to one that must still wait.
void release_held_lanes(turn& t);

/// Marks loads of the rows that `x` changes as stale. Call it for each write that is appended.
void outdate_loads(replica_state& s, const write_record& x);

/// Abandons the loads for slots that are being moved, because the rows may become stale. Their
/// requests start over when the slots are served again.
void forget_loads(mastership& m, const slot_range& slots);

} // namespace troupe::storage
