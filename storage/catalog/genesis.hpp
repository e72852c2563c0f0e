/// How the catalog (shard 0) begins. Everything follows from the charter, so it is the
/// same on every founder. Source: docs/internals/decisions/0004.
#pragma once

#include "actors/base/error.hpp"
#include "cluster/founding/founding.hpp"
#include "storage/catalog/placement.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// Returns the settings that the cluster was founded with. Fails with ec::malformed if
/// the charter's settings cannot be read.
[[nodiscard]] expected<storage_genesis> genesis_of(const cluster::charter& x);

/// Returns the first records of each founder's replica of shard 0. The founders are
/// voters, numbered from 1 in the order of the charter. Fails as `genesis_of` does.
[[nodiscard]] expected<founding> founding_of(const cluster::charter& x);

/// Returns the replica of shard 0 on `node`; none if it is not a founder.
[[nodiscard]] std::optional<replica_id>
founding_replica(const cluster::charter& x, const node_id& node);

/// A setting that differs between this node's configuration and the cluster.
struct genesis_difference {
  std::string key;    ///< As in the configuration: `storage.beat`.
  std::string here;   ///< The node's value, which is ignored.
  std::string agreed; ///< The cluster's value, which applies.

  friend bool operator==(const genesis_difference&, const genesis_difference&) = default;
};

[[nodiscard]] std::vector<genesis_difference>
differences(const storage_genesis& here, const storage_genesis& agreed);

} // namespace troupe::storage
