/// HTTP responses that the load balancer makes itself: errors, redirects and fixed texts.
#pragma once

#include "router/front/routes/request_info.hpp"
#include "router/front/routes/route.hpp"

#include <string>

namespace troupe::router::front {

struct own_answer {
  unsigned status = 0;
  std::string type{}; ///< The Content-Type.
  std::string body{};

  /// Returns the header lines Content-Type and Content-Length, if the status allows a body.
  [[nodiscard]] std::string fields() const;
  [[nodiscard]] bool has_body() const { return status != 204 && status != 304; }
};

/// Returns a plain text such as "404 Not Found". A success has an empty body.
[[nodiscard]] own_answer plain_answer(unsigned status);

[[nodiscard]] own_answer html_answer(unsigned status, std::string html);

/// Returns the route's configured response, filled in for request `x`. @pre `route.text` is set.
[[nodiscard]] own_answer fixed_answer(const front::route& route, const request_info& x);

} // namespace troupe::router::front
