#include "router/front/routes/sticky_clients.hpp"

#include "router/balance/target_set.hpp"
#include "router/http/cookies.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace troupe::router::front {

sticky_clients::sticky_clients(const front_group& config)
    : cookie_{config.sticky_cookie}, attributes_{"; Path=/; HttpOnly; SameSite=Lax"} {
  if (!enabled())
    return;
  const auto life = std::chrono::duration_cast<std::chrono::seconds>(config.sticky_for);
  if (life.count() > 0)
    attributes_ += "; Max-Age=" + std::to_string(life.count());
  for (const auto& x : config.servers)
    values_.push_back(fmt::format("{:x}", hash_of(x.name())));
}

std::optional<std::size_t> sticky_clients::server_of(const request_head& x) const {
  if (!enabled())
    return std::nullopt;
  const auto found = std::ranges::find(values_, cookie_of(x, cookie_));
  if (found == values_.end())
    return std::nullopt;
  return static_cast<std::size_t>(found - values_.begin());
}

void sticky_clients::append_cookie(
  std::size_t server, bool encrypted, std::string& result) const {
  append_field(
    "Set-Cookie",
    cookie_ + "=" + values_[server] + attributes_ + (encrypted ? "; Secure" : ""),
    result);
}

} // namespace troupe::router::front
