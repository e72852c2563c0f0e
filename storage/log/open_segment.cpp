#include "storage/log/open_segment.hpp"

namespace troupe::storage {

namespace {

// The memory of larger rounds is freed.
constexpr auto kept_buffer_bytes_max = std::size_t{4} << 20;

} // namespace

expected<open_segment> open_segment::at(
  segment_number number, std::unique_ptr<disk_file> file, std::uint64_t end) {
  auto result = open_segment{number, std::move(file), end};
  // What a short file lacks reads as zeros after the next write in any case.
  if (auto got = result.file_->read(result.begin_, result.buffer_); !got)
    return std::move(got.error());
  return result;
}

error open_segment::write() {
  if (written_ == end())
    return {};
  const auto frames
    = byte_view{buffer_}.subspan(static_cast<std::size_t>(written_ - begin_));
  if (auto failure = file_->write(written_, frames))
    return failure;
  note_written();
  return {};
}

block_write open_segment::begin_blocks() {
  padding_bytes_
    = (disk_block_bytes - buffer_.size() % disk_block_bytes) % disk_block_bytes;
  buffer_.resize(buffer_.size() + padding_bytes_);
  return {file_.get(), begin_, buffer_};
}

void open_segment::end_blocks() {
  buffer_.resize(buffer_.size() - padding_bytes_);
  note_written();
}

void open_segment::note_written() {
  written_ = end();
  const auto whole_bytes = buffer_.size() - buffer_.size() % disk_block_bytes;
  buffer_.erase(
    buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(whole_bytes));
  begin_ += whole_bytes;
  if (buffer_.capacity() > kept_buffer_bytes_max)
    buffer_.shrink_to_fit();
}

} // namespace troupe::storage
