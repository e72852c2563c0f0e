#include "actors/limits/posix_resources.hpp"

#include "actors/base/posix_cgroups.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <limits>
#include <system_error>

#include <sys/resource.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

std::uint64_t memory_limit_of_group(const std::filesystem::path& folder) {
  auto result = std::numeric_limits<std::uint64_t>::max();
  // Above memory.high the kernel does not kill a process, but almost stops it.
  for (const auto* name : {"memory.max", "memory.high", "memory.limit_in_bytes"})
    if (auto bytes = std::uint64_t{0};
        std::ifstream{folder / name} >> bytes) // Not "max".
      result = std::min(result, bytes);
  // Version 1 also tells the limit of groups above, which a container cannot see.
  auto figures = std::ifstream{folder / "memory.stat"};
  auto key = std::string{};
  for (auto bytes = std::uint64_t{0}; figures >> key >> bytes;)
    if (key == "hierarchical_memory_limit")
      result = std::min(result, bytes);
  return result;
}

std::uint64_t machine_memory_bytes() {
  const auto pages = static_cast<std::uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L));
  return pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

} // namespace

std::optional<std::uint64_t> cgroup_memory_bytes(const std::string& root) {
  constexpr auto unlimited = std::uint64_t{1} << 60U; // Version 1 shows nearly 2^63.
  auto result = unlimited;
  for (const auto& folder : cgroup_folders("memory", root + "/"))
    result = std::min(result, memory_limit_of_group(folder));
  return result < unlimited ? std::optional{result} : std::nullopt;
}

std::uint64_t usable_memory_bytes() {
  const auto all = machine_memory_bytes();
  return std::min(all, cgroup_memory_bytes().value_or(all));
}

std::uint64_t memory_budget_bytes(std::uint64_t wanted_bytes) {
  if (wanted_bytes > 0)
    return wanted_bytes;
  return std::min(machine_memory_bytes() / 2, usable_memory_bytes());
}

std::size_t raise_descriptor_limit() {
  constexpr auto usual = rlim_t{1'024};
  constexpr auto most = rlim_t{1} << 30U; // For RLIM_INFINITY.
  auto limit = rlimit{usual, usual};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    const auto raised = rlimit{limit.rlim_max, limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0)
      limit = raised;
  }
  return std::min(limit.rlim_cur, most);
}

std::optional<std::size_t> count_open_descriptors() {
  auto failure = std::error_code{};
  auto result = std::size_t{0};
  auto i = std::filesystem::directory_iterator{"/proc/self/fd", failure};
  for (; !failure && i != std::filesystem::directory_iterator{}; i.increment(failure))
    ++result;
  return failure ? std::nullopt : std::optional{result};
}

} // namespace troupe::actors
