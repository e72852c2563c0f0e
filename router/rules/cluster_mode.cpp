#include "router/rules/cluster_mode.hpp"

#include "actors/base/config_value.hpp"

namespace troupe::router {

std::string_view to_string(cluster_mode x) {
  switch (x) {
    case cluster_mode::failover:
      return "failover";
    case cluster_mode::failfast:
      return "failfast";
    case cluster_mode::failsafe:
      return "failsafe";
    case cluster_mode::failback:
      return "failback";
    case cluster_mode::forking:
      return "forking";
    case cluster_mode::broadcast:
      return "broadcast";
    case cluster_mode::mergeable:
      return "mergeable";
    case cluster_mode::of_app:
      return "a mode of the app";
  }
  return "invalid";
}

const std::vector<cluster_mode>& cluster_modes() {
  using enum cluster_mode;
  static const auto result
    = std::vector{failover, failfast, failsafe, failback, forking, broadcast, mergeable};
  return result;
}

error read_cluster_mode(std::string_view text, cluster_mode& result) {
  return read_choice(text, result, cluster_modes());
}

bool asks_several(cluster_mode x) {
  return x == cluster_mode::forking || x == cluster_mode::broadcast
         || x == cluster_mode::mergeable;
}

} // namespace troupe::router
