/// A segment that takes frames, with those that are not in its file yet.
///
/// It keeps the last, incomplete block of the file in memory, so that frames can be written as
/// whole blocks. Such a write repeats the earlier bytes of its first block unchanged. So however
/// a power loss tears it, they stay as they are.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/log/frame.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace troupe::storage {

class open_segment {
public:
  /// Continues the segment at the offset `end`. Reads from the file.
  [[nodiscard]] static expected<open_segment>
  at(segment_number number, std::unique_ptr<disk_file> file, std::uint64_t end);

  [[nodiscard]] segment_number number() const { return number_; }
  [[nodiscard]] disk_file& file() const { return *file_; }

  /// Frames are appended to this. It begins at the offset `buffer_begin()`.
  [[nodiscard]] byte_buffer& buffer() { return buffer_; }
  [[nodiscard]] std::uint64_t buffer_begin() const { return begin_; }

  [[nodiscard]] std::uint64_t end() const { return begin_ + buffer_.size(); }

  /// The file has the frames before this offset.
  [[nodiscard]] std::uint64_t written() const { return written_; }

  /// Writes the other frames, without a sync.
  [[nodiscard]] error write();

  /// Returns a write of the other frames, filled up with zeros. Call `end_blocks` after it, and
  /// nothing else before.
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
