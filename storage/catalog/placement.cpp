#include "storage/catalog/placement.hpp"

#include "actors/base/config.hpp"
#include "actors/base/text.hpp"

#include <utility>

namespace troupe::storage {

error validate(const storage_genesis& x) {
  return first_error({
    check_range("storage.shards", x.shard_count, 1, shard_count_max),
    check_range("storage.replicas", x.replica_count, 1, replica_count_max),
    validate(x.timing),
  });
}

placement new_placement(shard_id shard, founding with) {
  auto members = with.config.members;
  const auto next = members.empty() ? replica_id{1} : members.back().replica.next();
  return {shard, std::move(with), std::move(members), next};
}

std::string placement_key(shard_id shard) { return placement_prefix + to_string(shard); }

std::optional<shard_id> shard_of_placement_key(std::string_view key) {
  auto prefix = std::string_view{placement_prefix};
  if (!key.starts_with(prefix))
    return std::nullopt;
  const auto number = parse_number<std::uint32_t>(key.substr(prefix.size()));
  // A shard has only one key: "placement/01" is not the key of shard 1.
  if (!number || placement_key(shard_id{*number}) != key)
    return std::nullopt;
  return shard_id{*number};
}

bool was_removed(replica_id replica, const position& end, const shard_role_entry& entry) {
  return !entry.members.empty() && end <= position{entry.at, entry.as_of}
         && std::ranges::find(entry.members, replica, &member::replica)
              == entry.members.end();
}

std::string shard_name(shard_id shard) { return shard_prefix + to_string(shard); }

std::string damage_name(shard_id shard) { return "damage/" + to_string(shard); }

} // namespace troupe::storage
