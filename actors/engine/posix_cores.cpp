#include "actors/engine/posix_cores.hpp"

#include "actors/base/posix_cgroups.hpp"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <thread>

#include <sched.h>

namespace troupe::actors {

namespace {

/// Without a limit, the quota is "max" in version 2 of control groups, and -1 in version 1.
std::optional<std::size_t> limit_of_group(const std::filesystem::path& folder) {
  auto quota = std::int64_t{0};
  auto period = std::int64_t{0};
  if (auto both = std::ifstream{folder / "cpu.max"}) {
    both >> quota >> period;
  } else {
    std::ifstream{folder / "cpu.cfs_quota_us"} >> quota;
    std::ifstream{folder / "cpu.cfs_period_us"} >> period;
  }
  if (quota <= 0 || period <= 0)
    return std::nullopt;
  return static_cast<std::size_t>((quota - 1) / period + 1);
}

} // namespace

std::optional<std::size_t> core_limit(const std::filesystem::path& root) {
  auto result = std::optional<std::size_t>{};
  for (const auto& folder : cgroup_folders("cpu", root))
    if (const auto limit = limit_of_group(folder))
      result = std::min(*limit, result.value_or(*limit));
  return result;
}

std::size_t usable_core_count() {
  auto allowed = cpu_set_t{};
  const auto count = ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                       ? static_cast<std::size_t>(CPU_COUNT(&allowed))
                       : std::size_t{std::thread::hardware_concurrency()};
  return std::max<std::size_t>(std::min(count, core_limit().value_or(count)), 1);
}

} // namespace troupe::actors
