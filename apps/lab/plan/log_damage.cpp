#include "apps/lab/plan/log_damage.hpp"

#include "storage/log/segment.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <vector>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

struct frame_place {
  std::string path;
  std::uint64_t number = 0;
  std::uint64_t offset = 0;
  std::size_t bytes = 0;
};

} // namespace

std::optional<std::string> cut_log_end(
  disk& files, const std::string& log_directory, log_cut how, random_source& random) {
  const auto segments = storage::list_segments(files, log_directory);
  if (!segments)
    return std::nullopt;
  // NOLINTNEXTLINE(modernize-loop-convert): clang-tidy 14 cannot parse views::reverse.
  for (auto segment = segments->rbegin(); segment != segments->rend(); ++segment) {
    const auto path = log_directory + "/" + storage::segment_name(*segment);
    const auto bytes = read_file(files, path, std::numeric_limits<std::size_t>::max());
    if (!bytes)
      return std::nullopt;
    auto offsets = std::vector<std::uint64_t>{};
    auto end = std::uint64_t{0};
    storage::scan_frames(*bytes, 0, *segment, [&](const storage::found_frame& x) {
      offsets.push_back(x.offset);
      end = x.end();
    });
    if (offsets.empty())
      continue;
    const auto cut = offsets[random.below(offsets.size())];
    const auto file = files.open(path);
    if (!file)
      return std::nullopt;
    const auto failure = how == log_cut::shorter
                           ? (*file)->truncate(cut)
                           : (*file)->write(cut, byte_buffer(end - cut));
    if (failure || (*file)->sync())
      return std::nullopt;
    return fmt::format("{} from {}", path, cut);
  }
  return std::nullopt;
}

std::optional<std::string> flip_log_bit(
  sim::memory_disk& files, const std::string& log_directory, random_source& random) {
  const auto segments = storage::list_segments(files, log_directory);
  if (!segments)
    return std::nullopt;
  auto places = std::vector<frame_place>{};
  auto synced = std::uint64_t{0};
  for (auto segment : *segments) {
    const auto path = log_directory + "/" + storage::segment_name(segment);
    const auto bytes = read_file(files, path, std::numeric_limits<std::size_t>::max());
    if (!bytes)
      continue;
    storage::scan_frames(*bytes, 0, segment, [&](const storage::found_frame& x) {
      places.push_back({path, x.header.number, x.offset, x.header.bytes()});
      synced = std::max(synced, x.header.synced);
    });
  }
  std::erase_if(places, [&](const frame_place& x) { return x.number > synced; });
  if (places.empty())
    return std::nullopt;
  const auto& place = places[random.below(places.size())];
  const auto offset = place.offset + random.below(place.bytes);
  files.flip_bit(place.path, offset, static_cast<unsigned>(random.below(8)));
  return place.path + " at " + std::to_string(offset);
}

} // namespace troupe::lab
