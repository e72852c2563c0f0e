/// Compares a cluster with a running Redis.
///
/// It lists the keys of each side, and reads the values of the Redis with DUMP. Both may change
/// meanwhile, so a key counts as different only if it differs several times.
#pragma once

#include "apps/redis/comparison.hpp"
#include "apps/redis/options.hpp"
#include "apps/redis/source_link.hpp"

#include <functional>

namespace troupe::apps::redis {

struct comparison_hooks {
  std::function<error()> after_page{};
  /// Lets the cluster catch up, before keys are read again.
  std::function<error()> settle{};
};

/// @pre `source` is open.
[[nodiscard]] expected<differences> compare_live(
  source_link& source, target& cluster, const options& what,
  const comparison_hooks& hooks);

} // namespace troupe::apps::redis
