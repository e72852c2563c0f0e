#include "router/calls/raised_weight.hpp"

#include <algorithm>
#include <sstream>

namespace troupe::router {

duration raised_weight::left(wall_point now) const {
  return std::clamp(duration{until - now}, duration{0}, raised_max);
}

std::string to_string(const raised_weight& x) {
  const auto until
    = std::chrono::floor<std::chrono::milliseconds>(x.until.time_since_epoch());
  return x.service + ' ' + x.node + ' ' + std::to_string(x.weight) + ' '
         + std::to_string(until.count());
}

expected<raised_weight> read_raised_weight(std::string_view text) {
  auto words = std::istringstream{std::string{text}};
  auto result = raised_weight{};
  auto until = std::int64_t{0};
  if (!(words >> result.service >> result.node >> result.weight >> until))
    return fail(ec::malformed, "'" + std::string{text} + "' is not a raised weight");
  result.until = wall_point{std::chrono::milliseconds{until}};
  return result;
}

void raised_weights::set(const raised_weight& x, time_point now, wall_point wall) {
  all_[x.service] = {x, now + x.left(wall)};
}

registry::provider_controls
raised_weights::applied_to(registry::provider_controls x, time_point now) const {
  for (const auto& [service, raised] : all_) {
    if (raised.until <= now)
      continue;
    auto control = x.of(raised.what.node, service);
    control.weight = raised.what.weight;
    x.set(raised.what.node, service, control);
  }
  return x;
}

time_point raised_weights::next_end(time_point now) const {
  auto result = time_point::max();
  for (const auto& [service, raised] : all_)
    if (raised.until > now)
      result = std::min(result, raised.until);
  return result;
}

} // namespace troupe::router
