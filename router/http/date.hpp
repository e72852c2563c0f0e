/// Formats and parses the dates in HTTP fields. Source: RFC 9110, section 5.6.7.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// Returns "Tue, 22 Dec 2026 09:30:00 GMT".
[[nodiscard]] std::string http_date(wall_point x);

/// Parses all three HTTP date formats, and returns the time since 1970, because a `wall_point`
/// cannot hold the year 9999. A year of two digits is between 1970 and 2069.
[[nodiscard]] std::optional<std::chrono::seconds> parse_http_date(std::string_view text);

/// Formats each second once. Not thread-safe.
class http_date_cache {
public:
  /// Returns `http_date(x)`. The view is valid until the next call.
  [[nodiscard]] std::string_view text_of(wall_point x);

private:
  std::chrono::seconds second_{};
  std::string text_;
};

} // namespace troupe::router
