#include "apps/lab/plan/cut_log_end.hpp"

#include "storage/log/segment.hpp"

#include <cstdint>
#include <limits>
#include <vector>

#include <fmt/format.h>

namespace troupe::lab {

std::optional<std::string> cut_log_end(
  disk& files, const std::string& log_directory, log_cut how, random_source& random) {
  const auto segments = storage::list_segments(files, log_directory);
  if (!segments)
    return std::nullopt;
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

} // namespace troupe::lab
