#include "router/redis/port/local_shards.hpp"

#include "actors/base/containers.hpp"

namespace troupe::router::redis {

local_shards::local_shards(const data_snapshot& of) {
  for (const auto& x : of.map->ranges()) {
    const auto found = of.readers.find(x.shard);
    if (found == of.readers.end() || !found->second)
      continue;
    const auto* route = of.map->find(x.shard);
    const auto is_member = route != nullptr && has_element(route->replicas, of.self);
    ranges_.push_back({x.slots, x.shard, found->second.get(), is_member});
  }
  auto next = std::uint16_t{0};
  for (std::size_t i = 0; i < first_of_.size(); ++i) {
    while (next < ranges_.size() && ranges_[next].slots.last.value() < i * stride)
      ++next;
    first_of_[i] = next;
  }
}

} // namespace troupe::router::redis
