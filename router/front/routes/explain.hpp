/// Describes how the load balancer would route a request, for the shell command `front explain`.
#pragma once

#include "router/front/routes/rules.hpp"

#include <string>
#include <vector>

namespace troupe::router::front {

struct explained_request {
  std::string url;
  std::string method = "GET";
  std::string client = "127.0.0.1"; ///< The client's IP address.
  std::string field{}; ///< One header, such as "Accept: text/html", or empty.
  /// For users with the read-only role: hides header values and queries, and looks at no file.
  bool is_for_viewer = false;
};

struct explained_step {
  std::string step; ///< One word, such as "site", "route" or "server".
  std::string text; ///< What happens in this step, for people to read.

  friend bool operator==(const explained_step&, const explained_step&) = default;
};

/// Returns the routing steps. Checks whether files exist, but contacts no server. Fails with
/// ec::invalid_argument if no client could send the request.
[[nodiscard]] expected<std::vector<explained_step>>
explain_request(const front::rules& rules, const explained_request& x);

} // namespace troupe::router::front
