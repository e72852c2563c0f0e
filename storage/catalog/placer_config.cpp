#include "storage/catalog/placer_config.hpp"

namespace troupe::storage {

const std::vector<config_key>& placer_config::keys() {
  using namespace std::chrono_literals;
  using c = placer_config;
  constexpr auto key = config_section<c>{"storage"};
  static const auto result = std::vector{
    key(
      "replace_after", &c::replace_after, {1s, 24h * 30},
      "When a node has been gone for this long, its replicas are made anew on other nodes. "
      "Longer saves copying data for nodes that return; shorter restores the number of "
      "copies sooner. 'maint' in the shell suspends this for a node."),
    key(
      "balance_after", &c::balance_after, {1s, 24h * 30},
      "The masterships of the shards are spread evenly over the nodes when no node has "
      "come or gone for this long. Each handover delays the writes of a shard for some "
      "milliseconds. 'rebalance' in the shell does it at once."),
    key(
      "moves_max", &c::moves_max, {1, 1'000},
      "Largest number of shards in the cluster that change their replicas at the same "
      "time. More finish sooner, and load networks and disks more.")};
  return result;
}

} // namespace troupe::storage
