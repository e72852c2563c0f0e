/// A rate in the routes file: "100/s", "5/min", "10/h", "500/d" or "3/10 min".
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/error.hpp"
#include "actors/base/text.hpp"
#include "actors/base/time.hpp"
#include "router/http/characters.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct limit_rate {
  static constexpr std::uint32_t count_max = 10'000'000;

  std::uint32_t count = 1;                   ///< 1 to `count_max`.
  duration period = std::chrono::seconds{1}; ///< 1 s to 1 d.

  /// The time between two events, rounded down. At least 100 ns.
  [[nodiscard]] duration interval() const { return period / count; }

  [[nodiscard]] double per_second() const { return count / to_seconds(period); }

  friend bool operator==(const limit_rate&, const limit_rate&) = default;
};

/// For settings (base/config_value.hpp).
[[nodiscard]] inline error read_value(std::string_view text, limit_rate& result) {
  const auto wrong = [&](const std::string& remedy) {
    return fail(ec::invalid_config, "'" + std::string{text} + "' is no rate; " + remedy);
  };
  auto rest = text;
  const auto number = trimmed(take_item(rest, '/'));
  const auto unit = std::string{trimmed(rest)};
  const auto period
    = parse_duration(unit.find_first_of("0123456789") == 0 ? unit : "1 " + unit);
  if (
    !period || number.empty()
    || number.find_first_not_of("0123456789") != std::string_view::npos)
    return wrong(
      "write a whole number and a time, such as 100/s, 5/min, 10/h or 3/10 min");
  const auto count = parse_number<std::uint32_t>(number).value_or(0);
  if (count == 0 || count > limit_rate::count_max)
    return wrong("the number must be from 1 to " + std::to_string(limit_rate::count_max));
  if (*period < std::chrono::seconds{1} || *period > std::chrono::hours{24})
    return wrong("the time must be from 1 s to 1 d");
  result = {count, *period};
  return {};
}

[[nodiscard]] inline std::string print_value(const limit_rate& x) {
  const auto period = to_text(x.period);
  return std::to_string(x.count) + "/" + period.substr(period.starts_with("1 ") ? 2 : 0);
}

} // namespace troupe::router::front
