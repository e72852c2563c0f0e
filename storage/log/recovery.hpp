/// Rebuilds what the log of a node contains from the frames that a crash has left.
///
/// It tells an incomplete end from damage. Each frame states which earlier ones were on
/// disk when it was written. So if a frame is missing and a later one states that it was
/// on disk, the disk is damaged. Otherwise the missing frame and all behind it belong to
/// writes that were never synced, and are dropped.
///
/// A missing frame damages only the replicas that it may have belonged to. A later frame
/// of a replica shows that none of its frames is missing, because it names the checksum
/// of the previous one. A later state replaces all earlier ones. So what counts in the end
/// is whether each record from base to end is there.
///
/// docs/internals/formats/node-log.md describes the rules. Memory: the index of the log,
/// and the headers of one round.
#pragma once

#include "storage/log/index.hpp"
#include "storage/log/segment.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

namespace troupe::storage {

/// What the log has of one replica.
struct found_log {
  hard_state hard;
  log_index records;
  store_number store;
  std::uint32_t crc = 0; ///< Checksum of its last frame.

  enum class condition : std::uint8_t {
    whole,
    uncertain, ///< A frame is missing that may have belonged to it.
    broken,    ///< A frame of it is missing.
  };
  condition frames = condition::broken; ///< Until its first state.

  [[nodiscard]] bool damaged() const {
    return frames != condition::whole || !records.complete();
  }
};

class log_recovery {
public:
  /// Begins a segment. Call it in ascending order.
  void begin(segment_number number);

  /// Takes in the next frame of this segment.
  void take(const found_frame& x);

  /// Call it after the last segment. Something else than the frames shows that those up to
  /// `synced` were on disk. Returns whether the log has lost its end, because it ends earlier.
  [[nodiscard]] bool finish(std::uint64_t synced);

  // The results, after the last segment.

  [[nodiscard]] const std::map<log_key, found_log>& logs() const { return logs_; }

  /// Where the last frame ends that counts; none if there is no such frame.
  [[nodiscard]] const std::optional<log_place>& last_place() const { return last_place_; }

  /// The number of the next frame.
  [[nodiscard]] std::uint64_t next_number() const { return next_number_; }

private:
  /// A frame that may belong to the incomplete end.
  struct candidate {
    frame_header header;
    log_place where;
    bool whole = false;
    std::optional<log_state> state; ///< For frames of the kind `state`.
  };

  void settle();
  void apply(const candidate& x);
  void note_damage(const candidate& x);
  void note_missing_frames();

  std::map<log_key, found_log> logs_;
  std::deque<candidate> waiting_; // Ascending by number.
  segment_number segment_;
  std::uint64_t next_number_ = 0; // 0 before the first frame.
  std::uint64_t synced_ = 0;      // Frames up to here were on disk.
  std::optional<log_place> last_place_;
};

} // namespace troupe::storage
