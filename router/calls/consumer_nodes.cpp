#include "router/calls/consumer_nodes.hpp"

#include "actors/base/containers.hpp"

namespace troupe::router {

bool consumer_nodes::admit(std::string_view node, std::uint32_t max, time_point now) {
  if (last_calls_.size() > max)
    last_calls_.clear(); // The limit was lowered.
  if (auto* known = find_or_null(last_calls_, node)) {
    *known = now;
    return true;
  }
  if (last_calls_.size() >= max)
    std::erase_if(
      last_calls_, [&](const auto& x) { return now - x.second > remembered; });
  if (last_calls_.size() >= max)
    return false;
  last_calls_.emplace(node, now);
  return true;
}

} // namespace troupe::router
