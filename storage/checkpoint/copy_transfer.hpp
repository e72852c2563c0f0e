/// The state machine that downloads a snapshot (*copy*) of another replica's database: first the
/// file list, then the files in pieces, with retries and a rate limit. A window of pieces is under
/// way. They may arrive in any order, and are stored in order.
///
/// Meanwhile the source may delete the log records that follow the copy. So after a long transfer,
/// the receiver asks for a *renewal*: the copy with the next id. Only its new files are sent.
/// Does no I/O and is not thread-safe. Memory and the cost of a call are O(window), except `listed`.
#pragma once

#include "actors/base/time.hpp"
#include "storage/checkpoint/transfer_window.hpp"
#include "storage/model/copy_protocol.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// Returns how many pieces may be under way on a lane with this flow-control window. The lane gives
/// credit back in quarters. So if the receiver's disk hangs, an eighth remains for other messages.
[[nodiscard]] constexpr std::size_t piece_count_for_lane(std::size_t window_bytes) {
  return window_bytes / 8 * 5 / copy_piece_bytes;
}

struct copy_transfer_config {
  std::uint64_t bytes_per_second = std::uint64_t{64} << 20;

  /// The largest window. With 0, it has one piece nevertheless.
  std::size_t piece_count_max = piece_count_for_lane(std::size_t{4} << 20);

  /// Retry timeouts for a piece and for the file list, for which the source must make the copy.
  /// That of a piece grows while the source is slow or silent.
  duration piece_after = std::chrono::seconds{1};
  duration piece_after_max = std::chrono::seconds{4};
  duration list_after = std::chrono::seconds{5};

  /// A transfer fails when nothing has arrived for so long.
  duration timeout = std::chrono::seconds{30};

  /// Replaces `timeout` once the source is no longer the master. It may be dead, and then the new
  /// master may need this replica for a majority.
  duration deposed_timeout = std::chrono::seconds{3};

  /// A copy that took longer is renewed, at most `renewal_count_max` times.
  duration renew_after = std::chrono::seconds{10};
  int renewal_count_max = 4;
};

class copy_transfer {
public:
  /// The fields are in the order in which the caller must perform them.
  struct output {
    std::vector<copy_query> ask;       ///< Send these to the source.
    bool complete = false;             ///< All files are there.
    std::optional<std::string> failed; ///< Why the transfer ends without a copy.
    time_point wake_at = time_point::max();
  };

  /// `copy` is a random number that identifies the snapshot at the source.
  copy_transfer(
    shard_id shard, std::uint64_t copy, const copy_transfer_config& config,
    time_point now);

  /// Sends what is due. Call it first of all, and then at `wake_at`.
  [[nodiscard]] output tick(time_point now);

  /// Whether an answer belongs to an open query. Ignore all others.
  [[nodiscard]] bool awaits(const copy_answer& x) const;

  // Answers to open queries.

  /// Handles the copy's file list. `missing` has the indexes of the files that must be fetched.
  [[nodiscard]] output
  listed(const copy_list& x, std::vector<std::uint32_t> missing, time_point now);
  /// Takes a piece, and returns those that are next in order. Write them, and then call `stored`.
  [[nodiscard]] std::vector<copy_piece> arrived(copy_piece x, time_point now);
  /// Reports that the caller has written the result of `arrived`, which may be empty.
  [[nodiscard]] output stored(time_point now);
  /// Reports that the source no longer has the copy, and asks for a new one.
  [[nodiscard]] output gone(time_point now);

  /// Reports that another replica is the master now. The copy goes on while the source answers.
  [[nodiscard]] output source_deposed(time_point now);

  /// Returns the latest file list.
  [[nodiscard]] const copy_list& list() const { return list_; }

  /// Returns the id of the present copy.
  [[nodiscard]] std::uint64_t copy() const { return copy_; }

  [[nodiscard]] const copy_progress& progress() const { return progress_; }

private:
  /// A piece that was asked for, and is not stored yet.
  struct open_piece {
    piece_wanted which;
    std::size_t size = 0;
    time_point asked_at;     // For the first time.
    bool is_overdue = false; // It must be asked for again.
    bool was_overdue = false;
    std::optional<std::string> bytes{}; // Once it has arrived.
  };

  void ask_for_copy();
  void ask_for_list(output& out, time_point now);
  void notice_silence(time_point now);
  void ask_for_pieces(output& out, time_point now);
  [[nodiscard]] bool awaits_pieces() const;
  [[nodiscard]] output go_on(time_point now);
  [[nodiscard]] bool is_listed() const { return !list_.files.empty(); }

  copy_transfer_config config_;
  shard_id shard_;
  std::uint64_t copy_;

  copy_list list_;
  std::vector<std::uint32_t> missing_; // Files with pieces not yet asked for; descending.
  std::uint64_t offset_ = 0;           // In the last one of `missing_`.
  std::deque<open_piece> open_;        // In the order in which they are stored.
  copy_progress progress_;             // Progress of the present copy.
  transfer_window window_;

  std::optional<time_point> list_asked_at_;
  duration repeat_after_;  // For pieces.
  time_point quiet_since_; // The time for `repeat_after_` counts from here.
  time_point next_at_;     // The rate allows no new piece before this time.
  time_point progress_at_;
  time_point listed_at_;
  int renewal_count_ = 0;
};

} // namespace troupe::storage
