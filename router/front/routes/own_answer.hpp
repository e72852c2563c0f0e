/// Responses of the front itself: errors and redirects.
#pragma once

#include "router/http/exchange.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

/// HTML by status.
using error_pages = std::map<unsigned, std::string>;

struct own_answer {
  unsigned status = 0;
  std::string_view fields{}; ///< Further ones, whole lines.
  bool is_head = false;      ///< The request was HEAD: sends no body.
};

/// Sends the response, with the page for its status, or its reason if there is none. Does
/// not finish the exchange. Returns the bytes of the body.
std::size_t
send_answer(http_client& client, const own_answer& x, const error_pages& pages);

} // namespace troupe::router
