/// Verifies an import by `troupe redis`: compares the cluster's keys with those of a running Redis.
/// It lists the keys of each side, and reads the values of the Redis with DUMP. Both may change
/// meanwhile, so a key counts as different only if it differs several times.
#pragma once

#include "apps/redis/comparison.hpp"
#include "apps/redis/options.hpp"
#include "apps/redis/source_link.hpp"

#include <functional>

namespace troupe::apps::redis {

struct comparison_hooks {
  std::function<error()> after_page{}; ///< Runs after each page of keys; an error aborts.
  /// Lets the cluster catch up, before keys are read again.
  std::function<error()> settle{};
};

/// Compares the databases that `what` maps, and returns the differing keys. @pre `source` is open.
[[nodiscard]] expected<differences> compare_live(
  source_link& source, target& cluster, const options& what,
  const comparison_hooks& hooks);

} // namespace troupe::apps::redis
