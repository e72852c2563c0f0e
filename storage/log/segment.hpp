/// A *segment* is one file of the node's write-ahead log: a header, checksummed entries (*frames*),
/// then zeros or remains of an earlier use.
/// Segments are made before they are needed and have their full length from the
/// beginning, so that syncing an append does not change the length of the file. Old ones
/// are reused under a new number.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/log/frame.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage {

/// The header has a sector of its own. Frames begin behind it.
inline constexpr std::size_t segment_header_bytes = 512;

/// Returns the number with 20 digits and the ending ".seg", so that the names are in the
/// order of the numbers.
[[nodiscard]] std::string segment_name(segment_number number);

/// Returns the number in the name of a segment; none if it is another file.
[[nodiscard]] std::optional<segment_number> number_of(const std::string& name);

/// The segments in a directory, ascending.
[[nodiscard]] expected<std::vector<segment_number>>
list_segments(disk& files, const std::string& directory);

/// Fails with `ec::version_mismatch` if a later version of troupe has written the segment.
/// A damaged header is no error, because frames have checksums of their own.
[[nodiscard]] error check_segment_header(byte_view bytes, const std::string& path);

/// Returns the file length from the header in `bytes`; a shorter file is damaged. Returns 0 if the
/// header is damaged or states no length.
[[nodiscard]] std::uint64_t stated_length(byte_view bytes);

/// A frame at `offset` of a segment.
struct found_frame {
  frame_header header;
  std::uint64_t offset = 0;
  std::optional<byte_view> payload; ///< None if it is damaged.

  [[nodiscard]] std::uint64_t end() const { return offset + header.bytes(); }
};

/// Calls `visit` for each frame in `bytes`, which begin at `offset` of segment `in`. Skips
/// what is not a frame. Cost: linear.
void scan_frames(
  byte_view bytes, std::uint64_t offset, segment_number in,
  const std::function<void(const found_frame&)>& visit);

/// Work on the files of a log that takes too long for the thread that writes the log.
struct segment_job {
  std::optional<segment_number> make; ///< The segment to create, if any.
  std::vector<segment_number> remove; ///< Ascending. They contain nothing any more.
  /// Segments that leave the log but hold records of a damaged replica. They are only renamed.
  std::vector<segment_number> keep{};
  bool bypasses_cache = false; ///< Writes the new segment with direct I/O.
};

/// Performs `job`, durably. The new segment has `bytes` bytes. Does not use the log, so it
/// may run in any thread.
[[nodiscard]] error perform(
  disk& files, const std::string& directory, const segment_job& job, std::uint64_t bytes);

/// The segment that is being appended to, with a buffer for the frames that are not written yet.
///
/// It keeps the last, incomplete block of the file in memory, so that frames can be written as
/// whole blocks. Such a write repeats the earlier bytes of its first block unchanged. So however
/// a power loss tears it, they stay as they are.
class open_segment {
public:
  /// Continues the segment at the offset `end`. Reads from the file.
  [[nodiscard]] static expected<open_segment>
  at(segment_number number, std::unique_ptr<disk_file> file, std::uint64_t end);

  [[nodiscard]] segment_number number() const { return number_; }
  [[nodiscard]] disk_file& file() const { return *file_; }

  /// The caller appends frames to this buffer, which begins at the file offset `buffer_begin()`.
  [[nodiscard]] byte_buffer& buffer() { return buffer_; }
  [[nodiscard]] std::uint64_t buffer_begin() const { return begin_; }

  [[nodiscard]] std::uint64_t end() const { return begin_ + buffer_.size(); }

  /// The file has the frames before this offset.
  [[nodiscard]] std::uint64_t written() const { return written_; }

  /// Writes the buffered frames after `written()` to the file, without a sync.
  [[nodiscard]] error write();

  /// Like `write`, but returns the write for the caller to perform, padded with zeros to whole
  /// blocks. Call `end_blocks` when the write has completed, and no other method before that.
  [[nodiscard]] block_write begin_blocks();
  void end_blocks();

private:
  open_segment(segment_number number, std::unique_ptr<disk_file> file, std::uint64_t end)
      : number_{number}, file_{std::move(file)}, begin_{end - end % disk_block_bytes},
        written_{end}, buffer_(static_cast<std::size_t>(end - begin_)) {}

  void note_written();

  segment_number number_;
  std::unique_ptr<disk_file> file_;
  std::uint64_t begin_; // A multiple of `disk_block_bytes`.
  std::uint64_t written_;
  byte_buffer buffer_;
  std::size_t padding_bytes_ = 0; // At the end of `buffer_`, until `end_blocks`.
};

} // namespace troupe::storage
