/// What a migration works with.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/log.hpp"
#include "apps/migration/conversion.hpp"
#include "storage/log/node_log.hpp"

#include <functional>
#include <string>

namespace troupe::migration {

struct migration_tools {
  disk* files = nullptr; ///< Its root is the data directory.
  storage::node_log_config log_config;

  /// Does what `migrate_rocksdb_store` describes, with paths of `files`.
  std::function<expected<storage::position>(
    const std::string& from, const std::string& to, conversion& rules)>
    migrate_store;

  /// Called after every few megabytes. Its error interrupts the migration.
  std::function<error()> go_on = [] { return error{}; };

  logger log{};
};

} // namespace troupe::migration
