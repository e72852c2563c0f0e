#include "router/data/entity_master.hpp"

#include "storage/model/key_slot.hpp"

namespace troupe::router {

std::string
entity_master(const data_map& map, std::string_view key, std::size_t provider_count) {
  const auto shard_count = map.owner_count();
  const auto shard = map.shard_of(storage::key_slot(key));
  const auto master = shard ? map.master_of(*shard) : std::nullopt;
  if (!master || provider_count > shard_count)
    return {};
  const auto node = map.nodes().find(*master);
  return node == map.nodes().end() ? std::string{} : node->second.name.value();
}

} // namespace troupe::router
