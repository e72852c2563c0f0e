/// The rate and concurrency limits in the load balancer's routes file (docs/proxy/limits.md).
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/error.hpp"
#include "actors/base/text.hpp"
#include "actors/base/time.hpp"
#include "router/front/routes/request_key.hpp"
#include "router/front/routes/route_template.hpp"
#include "router/http/characters.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

// A rate in the routes file: "100/s", "5/min", "10/h", "500/d" or "3/10 min".
struct limit_rate {
  static constexpr std::uint32_t count_max = 10'000'000;

  std::uint32_t count = 1;                   ///< 1 to `count_max`.
  duration period = std::chrono::seconds{1}; ///< 1 s to 1 d.

  /// The time between two events, rounded down. At least 100 ns.
  [[nodiscard]] duration interval() const { return period / count; }

  [[nodiscard]] double per_second() const { return count / to_seconds(period); }

  friend bool operator==(const limit_rate&, const limit_rate&) = default;
};

/// Parses a rate such as "100/s", for settings (base/config_value.hpp).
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

/// Limits written directly in a route. Short for a named limit per client address and node.
struct client_limits_config {
  std::uint32_t rate_max = 0;   ///< Requests in a second. 0: no limit.
  std::uint32_t burst_max = 0;  ///< Requests above that rate, after a pause.
  std::uint32_t active_max = 0; ///< Requests at a time. 0: no limit.

  [[nodiscard]] bool any() const { return rate_max > 0 || active_max > 0; }

  friend bool operator==(const client_limits_config&, const client_limits_config&)
    = default;
};

struct key_template {
  route_template text{}; ///< Builds a limit's key from a request, as in "{host}{path}".

  friend bool operator==(const key_template& x, const key_template& y) {
    return x.text.source() == y.text.source();
  }
};

/// A named limit, the table [limits.NAME]. Requests above it get the HTTP status `status`.
struct limit_rule {
  /// Requests with the same value count together. Without a key, all requests do.
  std::optional<request_key> key = request_key{};
  limit_rate rate{};
  std::uint32_t burst = 1;          ///< Requests at once, after a pause. At least 1.
  bool is_per_node = false;         ///< Each node counts alone, not the whole cluster.
  std::uint32_t keys_max = 100'000; ///< How many keys one node remembers.

  std::optional<key_template> composed_key{}; ///< Replaces `key`.
  bool has_rate = true;                       ///< False: only `active_max` applies.
  /// After this many requests, the rest of a burst is slowed to the rate. 0: never.
  std::uint32_t delay_after = 0;
  std::uint32_t active_max = 0; ///< Requests at a time. 0: no limit. Nodes divide it.
  unsigned status = 429;
  bool counts_empty = true;   ///< A request without a value counts by its address.
  bool counts_denied = false; ///< Counts even a request that its route refuses anyway.
  bool is_short_form = false; ///< Made from `client_limits_config`; has no metrics.

  [[nodiscard]] std::string key_text() const {
    if (composed_key)
      return composed_key->text.source();
    return key ? print_value(*key) : "all";
  }

  friend bool operator==(const limit_rule&, const limit_rule&) = default;
};

} // namespace troupe::router::front
