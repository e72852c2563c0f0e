/// A named limit of the routes file (docs/proxy/limits.md).
#pragma once

#include "router/front/routes/limit_rate.hpp"
#include "router/front/routes/request_key.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::router {

struct limit_rule {
  /// Requests with the same value count together. Without a key, all requests do.
  std::optional<request_key> key = request_key{};
  limit_rate rate{};
  std::uint32_t burst = 1; ///< Requests at once, after a pause. At least 1.
  bool is_per_node = false;
  std::uint32_t keys_max = 100'000; ///< That one node remembers.

  [[nodiscard]] std::string key_text() const { return key ? print_value(*key) : "all"; }

  friend bool operator==(const limit_rule&, const limit_rule&) = default;
};

} // namespace troupe::router
