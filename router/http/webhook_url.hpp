/// Parses the URL to which an alert or a job sends its HTTP request.
#pragma once

#include "actors/base/address.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

struct webhook_url {
  bool is_secure = false; ///< https
  actors::address server;
  std::string target = "/"; ///< Path and query.
  /// The value of the header Authorization for the user and password of the URL, or empty.
  std::string authorization{};

  /// Parses a URL that others may see, and so refuses credentials. Fails with ec::invalid_argument.
  [[nodiscard]] static expected<webhook_url> parse(std::string_view text);

  /// Like `parse`, but accepts `user:password@` and outer blanks. Errors never quote the URL.
  [[nodiscard]] static expected<webhook_url> parse_secret(std::string_view text);
};

} // namespace troupe::router
