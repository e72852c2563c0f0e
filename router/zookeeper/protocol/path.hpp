/// Checks and splits the paths of ZooKeeper's znodes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::zookeeper {

/// The longest path. It is large, as Dubbo puts a URL with all methods of a service into a name.
inline constexpr auto path_bytes_max = std::size_t{32} << 10;

/// Whether `x` is absolute, UTF-8, and free of the segments and characters that ZooKeeper forbids.
[[nodiscard]] bool is_valid_path(std::string_view x);

/// Whether `x` is /zookeeper or below, where clients cannot write.
[[nodiscard]] inline bool is_reserved(std::string_view x) {
  return x == "/zookeeper" || x.starts_with("/zookeeper/");
}

/// Returns the path without its last segment, which `name_of` returns. The root is its own parent.
[[nodiscard]] inline std::string_view parent_of(std::string_view x) {
  return x.substr(0, std::max(x.rfind('/'), std::size_t{1}));
}

[[nodiscard]] inline std::string_view name_of(std::string_view x) {
  return x.substr(x.rfind('/') + 1);
}

[[nodiscard]] std::string child_of(std::string_view parent, std::string_view name);

/// Returns X for /ROOT/X/providers/NAME and /services/X/NAME, where Dubbo and Curator register
/// providers. Empty for all other paths.
[[nodiscard]] std::string_view provided_service(std::string_view x);

} // namespace troupe::zookeeper
