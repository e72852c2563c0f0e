#include "apps/local/program_copies.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

/// Empty if the folder cannot be read.
std::vector<std::filesystem::path> entries_of(const std::filesystem::path& folder) {
  auto result = std::vector<std::filesystem::path>{};
  auto problem = std::error_code{};
  for (auto x = std::filesystem::directory_iterator{folder, problem};
       !problem && x != std::filesystem::directory_iterator{}; x.increment(problem))
    result.push_back(x->path());
  return result;
}

std::error_code sync_path(const std::filesystem::path& path) {
  const auto file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const auto number = file >= 0 && ::fsync(file) == 0 ? 0 : errno;
  if (file >= 0)
    ::close(file);
  return {number, std::generic_category()};
}

} // namespace

expected<std::string>
program_copies::keep(const std::string& source, const std::string& name) const {
  for (const auto& folder : entries_of(folder_))
    if (has_same_bytes(folder / name, source))
      return (folder / name).string();
  auto problem = std::error_code{};
  auto folder = std::filesystem::path{};
  for (auto i = 1; folder.empty() || std::filesystem::exists(folder, problem); ++i)
    folder = fmt::format("{}/{}", folder_, i);
  const auto copy = folder / name;
  std::filesystem::create_directories(folder, problem);
  if (!problem)
    std::filesystem::copy_file(source, copy, problem);
  for (const auto& path : {copy, folder, folder.parent_path()})
    if (!problem)
      problem = sync_path(path);
  if (!problem)
    return copy.string();
  auto ignored = std::error_code{}; // `drop_unused` tries again.
  std::filesystem::remove_all(folder, ignored);
  return fail(
    ec::system,
    fmt::format("cannot copy {} to {}: {}", source, copy.string(), problem.message()));
}

void program_copies::drop_unused(const cluster_options& options) const {
  auto used = std::vector<std::filesystem::path>{options.program};
  for (const auto& [node, program] : options.programs)
    used.emplace_back(program);
  auto ignored = std::error_code{}; // What stays only takes room.
  for (const auto& folder : entries_of(folder_))
    if (std::ranges::none_of(used, [&](const std::filesystem::path& x) {
          return std::filesystem::equivalent(x.parent_path(), folder, ignored);
        }))
      std::filesystem::remove_all(folder, ignored);
}

std::string executable_of(pid_t process) { return fmt::format("/proc/{}/exe", process); }

bool has_same_bytes(const std::string& one, const std::string& other) {
  auto problem = std::error_code{};
  if (std::filesystem::equivalent(one, other, problem))
    return true;
  constexpr auto block_bytes = std::streamsize{1} << 16;
  auto first = std::ifstream{one, std::ios::binary};
  auto second = std::ifstream{other, std::ios::binary};
  auto x = std::string(block_bytes, '\0');
  auto y = x;
  while (first && second) {
    first.read(x.data(), block_bytes);
    second.read(y.data(), block_bytes);
    if (first.gcount() != second.gcount() || x != y)
      return false;
  }
  return first.eof() && second.eof();
}

bool is_script(const std::string& path) {
  auto in = std::ifstream{path, std::ios::binary};
  return in.get() == '#' && in.get() == '!';
}

} // namespace troupe::apps
