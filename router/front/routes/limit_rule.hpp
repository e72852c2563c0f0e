/// A named limit of the routes file (docs/proxy/limits.md).
#pragma once

#include "router/front/routes/limit_rate.hpp"
#include "router/front/routes/request_key.hpp"
#include "router/front/routes/route_template.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::router::front {

struct key_template {
  route_template text{};

  friend bool operator==(const key_template& x, const key_template& y) {
    return x.text.source() == y.text.source();
  }
};

struct limit_rule {
  /// Requests with the same value count together. Without a key, all requests do.
  std::optional<request_key> key = request_key{};
  limit_rate rate{};
  std::uint32_t burst = 1; ///< Requests at once, after a pause. At least 1.
  bool is_per_node = false;
  std::uint32_t keys_max = 100'000; ///< That one node remembers.

  std::optional<key_template> composed_key{}; ///< Replaces `key`.
  bool has_rate = true;
  std::uint32_t delay_after
    = 0; ///< The rest of a burst is slowed to the rate. 0: none is.
  std::uint32_t active_max = 0; ///< Requests at a time. 0: no limit. Nodes divide it.
  unsigned status = 429;
  bool counts_empty = true;   ///< A request without a value counts by its address.
  bool counts_denied = false; ///< Also a request that its route refuses anyway.
  bool is_short_form = false; ///< Its name is made up, so it has no metrics.

  [[nodiscard]] std::string key_text() const {
    if (composed_key)
      return composed_key->text.source();
    return key ? print_value(*key) : "all";
  }

  friend bool operator==(const limit_rule&, const limit_rule&) = default;
};

} // namespace troupe::router::front
