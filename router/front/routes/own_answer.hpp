/// HTTP responses that the load balancer makes itself: errors, redirects and fixed texts.
#pragma once

#include "router/front/routes/request_info.hpp"
#include "router/front/routes/route.hpp"

#include <string>

namespace troupe::router::front {

struct own_answer {
  unsigned status = 0;
  std::string type{};
  std::string body{};

  /// Whole lines: the type and the length, if the status allows a body.
  [[nodiscard]] std::string fields() const;
  [[nodiscard]] bool has_body() const { return status != 204 && status != 304; }
};

/// "404 Not Found" as plain text. A success has an empty body.
[[nodiscard]] own_answer plain_answer(unsigned status);

[[nodiscard]] own_answer html_answer(unsigned status, std::string html);

/// @pre the route has a text.
[[nodiscard]] own_answer fixed_answer(const front::route& route, const request_info& x);

} // namespace troupe::router::front
