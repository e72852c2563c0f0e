#include "actors/limits/posix_memory.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <limits>

#include <unistd.h>

namespace troupe::actors {

namespace {

/// Returns the lowest number in the files `name` of `group` and its parents. A container may see
/// its own group as the root, and lack the directories below.
std::uint64_t
lowest_limit(const std::string& mount, std::filesystem::path group, const char* name) {
  auto result = std::numeric_limits<std::uint64_t>::max();
  for (;; group = group.parent_path()) {
    auto file = std::ifstream{mount / group / name};
    if (auto bytes = std::uint64_t{0}; file >> bytes) // "max" is no limit.
      result = std::min(result, bytes);
    if (group.empty())
      return result;
  }
}

} // namespace

std::optional<std::uint64_t> cgroup_memory_bytes(const std::string& root) {
  constexpr auto unlimited = std::uint64_t{1} << 60U; // Version 1 shows nearly 2^63.
  auto result = unlimited;
  auto groups = std::ifstream{root + "/proc/self/cgroup"};
  // A line is number:controllers:path. Version 2 names no controllers.
  for (auto line = std::string{}; std::getline(groups, line);) {
    const auto first = line.find(':');
    const auto second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos)
      continue;
    const auto controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    const auto group = std::filesystem::path{line.substr(second + 1)}.relative_path();
    if (controllers == ",,")
      result
        = std::min(result, lowest_limit(root + "/sys/fs/cgroup", group, "memory.max"));
    else if (controllers.find(",memory,") != std::string::npos)
      result = std::min(
        result,
        lowest_limit(root + "/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"));
  }
  return result < unlimited ? std::optional{result} : std::nullopt;
}

std::uint64_t memory_budget_bytes(std::uint64_t wanted_bytes) {
  if (wanted_bytes > 0)
    return wanted_bytes;
  const auto pages = static_cast<std::uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L));
  const auto half = pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE)) / 2;
  return std::min(half, cgroup_memory_bytes().value_or(half));
}

} // namespace troupe::actors
