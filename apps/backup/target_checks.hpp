/// Checks the target cluster of `troupe restore` before the slow steps. `x` is the command line.
#pragma once

#include "apps/backup/manifest.hpp"
#include "apps/backup/orders.hpp"

#include <string>

namespace troupe::apps::backup {

/// Connects to the cluster once, to detect a wrong address or access key early.
[[nodiscard]] error check_connection(const order& x);

/// Warns if the backup `of` was made under another cluster key (the nodes' shared secret). Fails if
/// the cluster could not decrypt the backup's TLS certificates, unless `x.other_cluster_key` is
/// set. The backup in `directory` needs to contain only shard 0, which has the cluster's metadata.
[[nodiscard]] error
check_cluster_key(const order& x, const manifest& of, const std::string& directory);

} // namespace troupe::apps::backup
