/// Values of conditions that stand for many texts: networks and ranges of numbers.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>

namespace troupe::router {

class network_set;

/// Reads `10.0.0.0/8`, `fd00::/8` or a single address. Returns null for anything else.
[[nodiscard]] std::shared_ptr<const network_set> read_network(std::string_view text);

/// False for what is no IP address.
[[nodiscard]] bool is_in_network(const network_set& network, std::string_view text);

/// Whole numbers, with both ends.
struct number_range {
  std::int64_t low = std::numeric_limits<std::int64_t>::min();
  std::int64_t high = std::numeric_limits<std::int64_t>::max();

  /// False for what is no whole number.
  [[nodiscard]] bool contains(std::string_view text) const;
};

/// Reads `1~100`, `100~` or `~100`. Returns nothing for anything else, and for `100~1`.
[[nodiscard]] std::optional<number_range> read_range(std::string_view text);

} // namespace troupe::router
