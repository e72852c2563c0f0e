/// The state machine that downloads a snapshot (*copy*) of another replica's database: first the
/// file list, then each file in pieces, one query at a time, with retries and a rate limit.
///
/// Meanwhile the source may delete the log records that follow the copy. So a long transfer is
/// followed by a newer copy, of which only the new files are sent.
/// Does no I/O and is not thread-safe. Every call is O(1), except `listed`.
#pragma once

#include "actors/base/time.hpp"
#include "storage/model/copy_protocol.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

struct copy_transfer_config {
  std::uint64_t bytes_per_second = std::uint64_t{64} << 20;

  /// Retry timeouts for a piece and for the file list, for which the source must make the copy.
  duration piece_after = std::chrono::seconds{1};
  duration list_after = std::chrono::seconds{5};

  /// A transfer fails when nothing has arrived for so long.
  duration timeout = std::chrono::seconds{30};

  /// A copy that took longer is followed by a newer one, at most `renewal_count_max` times.
  duration renew_after = std::chrono::seconds{10};
  int renewal_count_max = 4;
};

class copy_transfer {
public:
  /// The fields are in the order in which the caller must perform them.
  struct output {
    std::optional<copy_query> ask;     ///< Send this to the source.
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

  /// Whether an answer belongs to the open query. Ignore all others.
  [[nodiscard]] bool awaits(const copy_answer& x) const;

  // Answers to the open query.

  /// Handles the copy's file list. `missing` has the indexes of the files that must be fetched.
  [[nodiscard]] output
  listed(const copy_list& x, std::vector<std::uint32_t> missing, time_point now);
  /// Reports that the caller has written a received piece to its file.
  [[nodiscard]] output stored(const copy_piece& x, time_point now);
  /// Reports that the source no longer has the copy, and asks for a new one.
  [[nodiscard]] output gone(time_point now);

  /// Returns the latest file list.
  [[nodiscard]] const copy_list& list() const { return list_; }

  /// Returns the id of the present copy.
  [[nodiscard]] std::uint64_t copy() const { return copy_; }

  [[nodiscard]] const copy_progress& progress() const { return progress_; }

private:
  void ask_for_copy();
  [[nodiscard]] output go_on(time_point now);
  [[nodiscard]] bool is_listed() const { return !list_.files.empty(); }
  [[nodiscard]] copy_query query() const;

  copy_transfer_config config_;
  shard_id shard_;
  std::uint64_t copy_;

  copy_list list_;
  std::vector<std::uint32_t> missing_; // Descending.
  std::uint64_t offset_ = 0;           // In the last one of `missing_`.
  copy_progress progress_;             // Progress of the present copy.

  std::optional<time_point> asked_at_; // The open query.
  time_point next_at_;                 // No query before this time.
  time_point progress_at_;
  time_point listed_at_;
  int renewal_count_ = 0;
};

} // namespace troupe::storage
