/// Where alerts are posted.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::monitor {

struct webhook_url {
  bool is_secure = false; ///< https
  actors::address server;
  std::string target = "/"; ///< Path and query.

  /// Fails with ec::invalid_argument.
  [[nodiscard]] static expected<webhook_url> parse(std::string_view text);
};

} // namespace troupe::monitor
