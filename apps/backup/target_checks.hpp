/// Checks the target cluster of a restore, before the slow steps begin.
#pragma once

#include "apps/backup/manifest.hpp"
#include "apps/backup/orders.hpp"

#include <string>

namespace troupe::apps::backup {

/// Connects to the cluster once, to detect a wrong address or access key early.
[[nodiscard]] error check_connection(const order& x);

/// Warns if the backup was made under another cluster key. Fails if the cluster could not decrypt
/// the TLS certificates in the backup, unless `x.other_cluster_key` is set. The backup in
/// `directory` needs to contain only the catalog (shard 0).
[[nodiscard]] error
check_cluster_key(const order& x, const manifest& of, const std::string& directory);

} // namespace troupe::apps::backup
