/// Compares two texts line by line, to show operators what has changed in a configuration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct diff_line {
  enum class kind : std::uint8_t { same, removed, added };
  kind what = kind::same;
  std::string text;

  friend bool operator==(const diff_line&, const diff_line&) = default;
};

/// Returns the changed lines with up to `context` unchanged ones around them.
/// Ignores a byte order mark and the CR of CRLF, which stored texts can have.
/// The changes are as few as possible if there are up to about 2,000. Otherwise they still
/// turn `before` into `after`, but may include lines that could have stayed.
/// Cost for n lines: O(n log n) time and O(n) memory, whatever they contain.
[[nodiscard]] std::vector<diff_line>
diff_of(std::string_view before, std::string_view after, std::size_t context = 2);

} // namespace troupe::router
