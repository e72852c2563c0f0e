/// What a visitor gets from a waiting room: the cookie, and a page or JSON.
#pragma once

#include "router/front/room/machine.hpp"
#include "router/front/routes/own_answer.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct room_client {
  bool wants_page = false;
  bool is_encrypted = false;
};

struct room_response {
  std::optional<own_answer> answer{}; ///< None: the request goes on.
  std::string fields{};               ///< Whole lines.
};

[[nodiscard]] std::string cookie_of_room(std::string_view room);

/// @pre The name of the room needs no escapes, as the routes file ensures.
[[nodiscard]] room_response response_of_room(
  std::string_view room, const room_decision& x, const room_client& client);

/// Replaces the names in braces that docs/proxy/room.md lists. Other braces stay.
[[nodiscard]] std::string filled_room_page(std::string_view page, const room_decision& x);

} // namespace troupe::router::front
