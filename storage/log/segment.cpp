#include "storage/log/segment.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <span>
#include <string_view>

namespace troupe::storage {

namespace {

constexpr auto magic = std::string_view{"troupelg"};
constexpr auto segment_format = std::uint32_t{2};
constexpr auto number_digits = std::size_t{20};
constexpr auto segment_ending = std::string_view{".seg"};

// Offsets of the header's fields.
constexpr auto header_at_format = std::size_t{8};
constexpr auto header_at_crc = std::size_t{12};
constexpr auto header_at_length = std::size_t{16};
constexpr auto header_at_length_crc = std::size_t{24};

std::uint32_t crc_of_segment_header(byte_view header) {
  return crc32c(header.first(header_at_crc));
}

byte_buffer encode_segment_header(std::uint64_t length) {
  auto result = byte_buffer{};
  append(result, as_bytes(magic));
  result.resize(segment_header_bytes);
  store_u32(result.data() + header_at_format, segment_format);
  store_u32(result.data() + header_at_crc, crc_of_segment_header(result));
  store_u64(result.data() + header_at_length, length);
  store_u32(
    result.data() + header_at_length_crc,
    crc32c(byte_view{result}.first(header_at_length_crc)));
  return result;
}

/// Fills a file with zeros up to `size`. In larger pieces, ext4 would keep the file in
/// larger parts of its cache, and each later append would take up to a third more
/// processor time. The syncs of the log wait behind whatever else the disk has to write, so
/// the zeros never pile up in the cache.
error fill_up(disk_file& file, std::uint64_t size) {
  constexpr auto piece_bytes = std::uint64_t{64} << 10;
  constexpr auto unsynced_bytes_max = std::uint64_t{1} << 20;
  const auto present = file.size();
  if (!present)
    return present.error();
  const auto zeros = byte_buffer(static_cast<std::size_t>(std::min(piece_bytes, size)));
  for (auto at = *present; at < size;) {
    const auto length = std::min<std::uint64_t>(zeros.size(), size - at);
    if (
      auto failure
      = file.write(at, byte_view{zeros}.first(static_cast<std::size_t>(length))))
      return failure;
    at += length;
    if (
      file.direct_descriptor() < 0 && at < size
      && (at - *present) % unsynced_bytes_max == 0)
      if (auto failure = file.sync())
        return failure;
  }
  return {};
}

/// Opens the file of a new segment. Uses `old` again, if there is one.
expected<std::unique_ptr<disk_file>> make_segment(
  disk& files, const std::string& path, const std::optional<std::string>& old) {
  if (!old)
    return files.create(path);
  if (auto failure = files.rename(*old, path))
    return failure;
  return files.open(path);
}

// The memory of larger rounds is freed.
constexpr auto kept_buffer_bytes_max = std::size_t{4} << 20;

} // namespace

std::string segment_name(segment_number number) {
  const auto text = to_string(number);
  return std::string(number_digits - text.size(), '0')
    .append(text)
    .append(segment_ending);
}

std::optional<segment_number> number_of(const std::string& name) {
  if (
    name.size() != number_digits + segment_ending.size()
    || !name.ends_with(segment_ending))
    return std::nullopt;
  const auto number = parse_number<std::uint64_t>(name.substr(0, number_digits));
  return number ? std::optional{segment_number{*number}} : std::nullopt;
}

expected<std::vector<segment_number>>
list_segments(disk& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names)
    return names.error();
  auto result = std::vector<segment_number>{};
  for (const auto& name : *names)
    if (const auto number = number_of(name))
      result.push_back(*number);
  return result;
}

error check_segment_header(byte_view bytes, const std::string& path) {
  if (
    bytes.size() < segment_header_bytes || as_text(bytes.first(magic.size())) != magic
    || load_u32(bytes.data() + header_at_crc) != crc_of_segment_header(bytes))
    return {};
  const auto format = load_u32(bytes.data() + header_at_format);
  if (format <= segment_format)
    return {};
  return fail(
    ec::version_mismatch, path + " has format " + std::to_string(format)
                            + " of a later version of troupe; this version reads formats "
                              "up to "
                            + std::to_string(segment_format)
                            + ". Start the later version again");
}

std::uint64_t stated_length(byte_view bytes) {
  // A file that ends in the padding of its header states its length, too.
  const auto is_stated = bytes.size() >= header_at_length_crc + sizeof(std::uint32_t)
                         && load_u32(bytes.data() + header_at_length_crc)
                              == crc32c(bytes.first(header_at_length_crc));
  return is_stated ? load_u64(bytes.data() + header_at_length) : 0;
}

void scan_frames(
  byte_view bytes, std::uint64_t offset, segment_number in,
  const std::function<void(const found_frame&)>& visit) {
  for (auto at = std::size_t{0}; at + frame_header_bytes <= bytes.size();) {
    const auto rest = bytes.subspan(at);
    const auto header = read_frame_header(rest, in);
    if (!header) {
      at += frame_alignment;
      continue;
    }
    visit({*header, offset + at, read_payload(rest, *header)});
    at += header->bytes();
  }
}

error perform(
  disk& files, const std::string& directory, const segment_job& job,
  std::uint64_t bytes) {
  const auto path_of
    = [&](segment_number x) { return directory + "/" + segment_name(x); };
  auto old = std::span{job.remove};
  if (job.make) {
    auto reused = std::optional<std::string>{};
    if (!old.empty()) {
      reused = path_of(old.front());
      old = old.subspan(1);
    }
    auto file = make_segment(files, path_of(*job.make), reused);
    if (!file)
      return std::move(file.error());
    if (job.bypasses_cache)
      (*file)->bypass_cache();
    if (auto failure = fill_up(**file, bytes))
      return failure;
    if (auto failure = (*file)->write(0, encode_segment_header(bytes)))
      return failure;
    if (auto failure = (*file)->sync())
      return failure;
  }
  for (auto number : old)
    if (auto failure = files.remove(path_of(number)))
      return failure;
  for (auto number : job.keep)
    if (auto failure = files.rename(path_of(number), path_of(number) + ".kept"))
      return failure;
  return files.sync_directory(directory);
}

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
