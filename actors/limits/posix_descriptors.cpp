#include "actors/limits/posix_descriptors.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <sys/resource.h>

namespace troupe::actors {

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
