/// Encodes *frames*, the units of the write-ahead log that all Raft replicas of a node share
/// (docs/internals/formats/node-log.md). A *record* is a Raft entry, and an *epoch* a Raft term.
///
/// Each frame belongs to one replica. All frames are numbered without gaps, so a missing one is
/// noticed. Each has the checksum of its replica's previous frame, which shows whose frame is
/// missing. A header's checksum is seeded with the number of its segment, so frames left from an
/// earlier use of the file are never valid.
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/position.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::storage {

/// Identifies a segment, one file of the log. Ascending, never reused.
using segment_number = strong<struct segment_number_tag, std::uint64_t>;

/// Names the log of a replica within the log of its node.
struct log_key {
  shard_id shard;
  replica_id replica;

  friend auto operator<=>(const log_key&, const log_key&) = default;
};

[[nodiscard]] inline std::string to_string(const log_key& x) {
  return "replica " + to_string(x.replica) + " of shard " + to_string(x.shard);
}

/// Everything that the log says about a replica, except its records.
struct log_state {
  hard_state hard; ///< The epoch and the vote.
  position base;   ///< The last record before the beginning of the log.
  position end;    ///< The last record. Later ones were cut off.

  /// The replica's database that the log belongs to. A snapshot from another replica replaces both
  /// the database and the log, so one frame must name them.
  store_number store{};

  friend bool operator==(const log_state&, const log_state&) = default;
};

/// What the payload of a frame is. The numbers are on disk.
enum class frame_kind : std::uint8_t {
  state = 1,   ///< A `log_state`, which replaces the earlier one.
  records = 2, ///< Appended records. All have the same epoch.
  moved = 3,   ///< Copies of records from an older segment.
  removed = 4, ///< The replica has no log any more.
};

inline constexpr std::size_t frame_header_bytes = 64;

/// Frames begin at multiples of this, so that a scan can find those behind a damaged one.
inline constexpr std::size_t frame_alignment = 8;

struct frame_header {
  frame_kind kind = frame_kind::state;
  log_key of;
  std::uint64_t number = 0;   ///< Counts the frames of the whole log, from 1.
  std::uint64_t synced = 0;   ///< The frames up to here were on disk when it was written.
  std::uint32_t prev_crc = 0; ///< `crc` of the previous frame of this replica, or 0.
  position first;             ///< The first record.
  std::uint32_t count = 0;    ///< Number of records.
  std::uint32_t payload_bytes = 0;
  std::uint32_t payload_crc = 0;
  std::uint32_t crc = 0; ///< Checksum of all other fields.

  [[nodiscard]] lsn last() const { return before(first.seq + count); }

  /// Returns the size of the frame, with header and padding.
  [[nodiscard]] std::size_t bytes() const {
    return (frame_header_bytes + payload_bytes + frame_alignment - 1) / frame_alignment
           * frame_alignment;
  }
};

/// Makes room in `out` for the header of a frame. The payload must be appended next.
/// Returns where the frame begins.
[[nodiscard]] std::size_t begin_frame(byte_buffer& out);

/// Writes the header of the frame that begins at `begin` and ends with `out`, and fills
/// `out` up to the alignment. Returns `x` with lengths and checksums.
frame_header
finish_frame(byte_buffer& out, std::size_t begin, segment_number in, frame_header x);

/// Parses the header at the start of `bytes`; none if incomplete, damaged or not of segment `in`.
[[nodiscard]] std::optional<frame_header>
read_frame_header(byte_view bytes, segment_number in);

/// Returns the payload of the frame at the beginning of `bytes`; none if it is damaged.
[[nodiscard]] std::optional<byte_view>
read_payload(byte_view bytes, const frame_header& x);

/// These encode and decode the payload of a frame of the kind `state`. None: its size is wrong.
void append_state(byte_buffer& out, const log_state& x);
[[nodiscard]] std::optional<log_state> read_log_state(byte_view payload);

} // namespace troupe::storage
