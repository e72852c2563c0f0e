/// The names by which the front knows what a waiting room has added to a response.
#pragma once

#include <string_view>

namespace troupe::router::front {

inline constexpr auto room_cookie_prefix = std::string_view{"troupe-room-"};
inline constexpr auto room_refusal_field = std::string_view{"Troupe-Room"};
inline constexpr auto room_admission_field = std::string_view{"Troupe-Room-Number"};

} // namespace troupe::router::front
