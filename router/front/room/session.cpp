#include "router/front/room/session.hpp"

#include "router/front/routes/cookie_values.hpp"

namespace troupe::router::front {

std::string session_of(const request_head& x, std::string_view name) {
  auto result = std::string{};
  if (!name.empty())
    for (const auto value : cookie_values(x, name))
      result.append(result.empty() ? "" : ";").append(value);
  return result;
}

} // namespace troupe::router::front
