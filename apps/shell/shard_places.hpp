/// The nodes of a cluster, and where its shards are.
#pragma once

#include "apps/inject/members.hpp"
#include "storage/shards/admin.pb.h"

#include <utility>

namespace troupe::apps {

struct shard_places {
  members nodes;
  storage::v1::ShardsQuery::Reply shards;
};

[[nodiscard]] inline expected<shard_places>
find_shards(admin_client& client, duration deadline) {
  auto nodes = members::of(client, deadline);
  if (!nodes)
    return nodes.error();
  auto shards = client.ask(storage::v1::ShardsQuery{}, deadline);
  if (!shards)
    return shards.error();
  return shard_places{std::move(*nodes), std::move(*shards)};
}

} // namespace troupe::apps
