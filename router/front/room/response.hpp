/// Builds the HTTP response of a waiting room, which queues a site's visitors at the load balancer.
#pragma once

#include "router/front/room/machine.hpp"
#include "router/front/routes/own_answer.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct room_client {
  bool wants_page = false;   ///< Accepts HTML; otherwise gets JSON.
  bool is_encrypted = false; ///< Uses TLS, so the cookie is marked Secure.
};

struct room_response {
  std::optional<own_answer> answer{}; ///< The waiting page. None: the visitor may pass.
  std::string fields{};               ///< Header lines to add, each with CRLF.
};

[[nodiscard]] std::string cookie_of_room(std::string_view room); ///< The cookie's name.

/// Turns the decision `x` into a response. @pre `room`, the name, needs no HTML or JSON escapes.
[[nodiscard]] room_response response_of_room(
  std::string_view room, const room_decision& x, const room_client& client);

/// Fills {state}, {position}, {wait_seconds} and {wait_minutes} into `page`. Other braces stay.
[[nodiscard]] std::string filled_room_page(std::string_view page, const room_decision& x);

} // namespace troupe::router::front
