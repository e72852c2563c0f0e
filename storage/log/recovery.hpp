/// Rebuilds the index of a node's write-ahead log after a crash. All replicas of the node share the
/// log, which consists of files (*segments*) of numbered, checksummed entries (*frames*).
///
/// Recovery distinguishes a torn tail from corruption. Each frame states which earlier frames were
/// synced when it was written. If a missing frame is known to have been synced, the disk is
/// damaged. Otherwise that frame and all later ones were never synced, and are dropped.
///
/// A missing frame damages only the replicas that it may have belonged to. A later frame of a
/// replica shows that none of its frames is missing, because it names the checksum of the previous
/// one. A *state* frame (a replica's term, vote and log bounds) replaces all earlier ones, so only
/// the records within its bounds must exist. docs/internals/formats/node-log.md has the rules.
/// Memory: the index of the log, and the headers of the frames that one sync covers.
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
  hard_state hard;       ///< Raft's term and vote.
  log_index records;     ///< Where its Raft records are in the segments.
  store_number store;    ///< Which of the replica's databases belongs to this log.
  std::uint32_t crc = 0; ///< Checksum of its last frame.

  enum class condition : std::uint8_t {
    whole,
    uncertain, ///< A frame is missing that may have belonged to it.
    broken,    ///< A frame of it is missing.
  };
  condition frames = condition::broken; ///< `broken` until a state frame is found.

  [[nodiscard]] bool damaged() const {
    return frames != condition::whole || !records.complete();
  }
};

/// Call `begin` for each segment, `take` for each of its frames, and `finish` at the end.
class log_recovery {
public:
  /// Begins a segment. Call it in ascending order.
  void begin(segment_number number);

  /// Takes in the next frame of this segment.
  void take(const found_frame& x);

  /// Ends recovery after the last segment. `synced` is a frame number that is known from outside
  /// the frames to have been on disk. Returns true if the log ends earlier, and so has lost data.
  /// The file SYNCED has such a number (`synced_mark.hpp`).
  [[nodiscard]] bool finish(std::uint64_t synced);

  // The results, after `finish`. A `log_key` is a shard and a replica.

  [[nodiscard]] const std::map<log_key, found_log>& logs() const { return logs_; }

  /// The end of the last accepted frame; none if no frame was accepted.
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
