// Opens a log: finds its end, and makes everything before it durable.

#include "storage/log/node_log.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace troupe::storage {

expected<node_log_ptr>
node_log::open(disk& files, std::string directory, const node_log_config& config) {
  auto result = node_log_ptr{new node_log{files, std::move(directory), config}};
  if (auto failure = result->recover())
    return failure;
  return result;
}

error node_log::recover() {
  const auto numbers = segments_on_disk();
  if (!numbers)
    return numbers.error();
  auto found = log_recovery{};
  auto cut = short_segments{};
  for (auto number : *numbers) {
    const auto end = recover_segment(number, found, cut);
    if (!end)
      return end.error();
    old_.push_back({number, *end});
  }
  if (auto failure = find_lost_end(found, std::move(cut)))
    return failure;
  const auto first = log_place{old_.front().number, 0, segment_header_bytes};
  if (auto failure = open_end(found.last_place().value_or(first)))
    return failure;
  adopt(found);
  put_states();
  return sync();
}

expected<std::vector<segment_number>> node_log::segments_on_disk() {
  if (auto failure = files_->make_directory(directory_))
    return failure;
  if (auto failure = files_->sync_directory(parent_of(directory_)))
    return failure;
  auto result = list_segments(*files_, directory_);
  if (!result || !result->empty())
    return result;
  const auto first = segment_number{1};
  if (auto failure = perform(*files_, directory_, {first, {}}, config_.segment_bytes))
    return failure;
  result->push_back(first);
  return result;
}

expected<std::uint64_t> node_log::recover_segment(
  segment_number number, log_recovery& found, short_segments& cut) const {
  const auto path = path_of(number);
  const auto bytes = read_file(*files_, path, std::numeric_limits<std::size_t>::max());
  if (!bytes)
    return bytes.error();
  if (auto failure = check_segment_header(*bytes, path))
    return failure;
  auto result = std::uint64_t{segment_header_bytes};
  auto last = std::uint64_t{0};
  found.begin(number);
  const auto frames
    = byte_view{*bytes}.subspan(std::min(segment_header_bytes, bytes->size()));
  scan_frames(frames, segment_header_bytes, number, [&](const found_frame& x) {
    found.take(x);
    result = x.end();
    last = x.header.number;
  });
  if (const auto length = stated_length(*bytes); bytes->size() < length) {
    // Also without a frame: the next start would take the frames to come for a shortened log.
    cut.lengths.emplace(number, length);
    // Without a frame, a crash may have interrupted the making of the file. If the next header
    // would still be in the file, only unused space is missing.
    if (last > 0 && result + frame_header_bytes > bytes->size())
      cut.synced = std::max(cut.synced, last + 1);
  }
  return result;
}

// A crash and a disk that loses the end of the log leave the same frames. The mark, the lengths
// of the segments and their number tell the two apart.
error node_log::find_lost_end(log_recovery& found, short_segments cut) {
  // A segment is made only after the one before it has frames on disk.
  if (const auto& last = found.last_place(); last && old_.back().number > last->in.next())
    cut.synced = std::max(cut.synced, found.next_number());
  if (auto failure = mark_.load())
    return failure;
  lost_end_ = found.finish(std::max(cut.synced, mark_.number()));
  // First the mark, because the start repairs the other evidence.
  if (lost_end_)
    if (auto failure = mark_.raise_durably(cut.synced))
      return failure;
  for (const auto& [number, length] : cut.lengths) {
    auto file = files_->open(path_of(number));
    if (!file)
      return std::move(file.error());
    if (auto failure = (*file)->truncate(length))
      return failure;
  }
  return {};
}

// Nothing behind the end was ever synced. It is removed, because a later start could take
// it for a part of the log.
error node_log::open_end(const log_place& last) {
  while (old_.back().number > last.in) {
    if (auto failure = files_->remove(path_of(old_.back().number)))
      return failure;
    old_.pop_back();
  }
  if (auto failure = files_->sync_directory(directory_))
    return failure;
  // If only the process had died, the cache of the operating system may have data that is
  // not on disk. So all segments are synced.
  for (const auto& x : old_) {
    auto file = files_->open(path_of(x.number));
    if (!file)
      return std::move(file.error());
    if (x.number == last.in && x.bytes > last.end) {
      const auto zeros = byte_buffer(static_cast<std::size_t>(x.bytes - last.end));
      if (auto failure = (*file)->write(last.end, zeros))
        return failure;
    }
    if (auto failure = (*file)->sync())
      return failure;
    if (x.number != last.in)
      continue;
    auto newest = open_segment::at(x.number, std::move(*file), last.end);
    if (!newest)
      return std::move(newest.error());
    open_.push_back(std::move(*newest));
  }
  old_.pop_back();
  return {};
}

void node_log::adopt(const log_recovery& found) {
  for (const auto& [key, x] : found.logs()) {
    if (x.damaged())
      damaged_.emplace(key, x);
    else
      adopt_remains(key, x);
  }
  next_number_ = std::max<std::uint64_t>(found.next_number(), 1);
  synced_ = next_number_ - 1;
}

void node_log::adopt_remains(const log_key& of, const found_log& x) {
  auto& log = logs_[of];
  log.records = x.records;
  log.hard = log.durable_hard = x.hard;
  log.durable = x.records.end().seq;
  log.store = x.store;
  log.crc = x.crc;
}

} // namespace troupe::storage
