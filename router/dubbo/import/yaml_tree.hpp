/// Parses YAML into a tree with line numbers, within fixed limits, to import Apache Dubbo's rules.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::dubbo {

inline constexpr auto yaml_bytes_max = std::size_t{256} * 1'024;

struct yaml_value {
  enum class kind : std::uint8_t { null, text, list, map };

  kind what = kind::null;
  std::size_t line = 1; ///< A map's element has the line of its key.
  std::string text{};   ///< UTF-8 without control characters, except tabs and line ends.
  std::string key{};    ///< Set for the elements of a map.
  std::vector<yaml_value> items{}; ///< The elements of a list or map.

  [[nodiscard]] bool is_null() const { return what == kind::null; }

  /// Returns the map's element with the key `name`, or a null value.
  [[nodiscard]] const yaml_value& operator[](std::string_view name) const;
};

/// Returns the documents that are not empty, with their aliases expanded.
/// Fails with ec::invalid_argument: "PATH:LINE: ...". It does so, too, beyond `yaml_bytes_max`, 16
/// levels of nesting, 16 KiB in one scalar, or 8 MiB after expansion.
[[nodiscard]] expected<std::vector<yaml_value>>
read_yaml(std::string_view text, const std::string& path);

} // namespace troupe::dubbo
