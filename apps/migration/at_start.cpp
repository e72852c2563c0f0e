#include "apps/migration/at_start.hpp"

#include "apps/migration/migration.hpp"
#include "apps/migration/rocksdb_old_store.hpp"
#include "storage/shards/storage_config.hpp"
#include "storage/store/store_config.hpp"

#include <fmt/format.h>

namespace troupe::migration {

namespace {

error run_on_disk(
  actors::posix_disk& files, const config_set& config, const logger& log,
  const std::function<bool()>& is_interrupted) {
  const auto needed = needs_migration(files);
  if (!needed || !*needed)
    return needed ? error{} : needed.error();
  const auto engine = storage::rocksdb_engine{config.of<storage::store_config>()};
  auto tools = migration_tools{};
  tools.files = &files;
  tools.log_config.segment_bytes = segment_bytes_of(config.of<storage::storage_config>());
  tools.log = log;
  tools.go_on = [&] {
    return is_interrupted() ? fail(
             ec::stopping, "its migration was interrupted; the next start repeats it")
                            : error{};
  };
  tools.migrate_store
    = [&](const std::string& from, const std::string& to, conversion& rules) {
        return migrate_rocksdb_store(
          engine, files.path_of(from), files.path_of(to), rules, tools.go_on);
      };
  return migrate(tools);
}

} // namespace

error migrate_at_start(
  actors::posix_disk& files, const config_set& config, const logger& log,
  const std::function<bool()>& is_interrupted) {
  const auto why = run_on_disk(files, config, log, is_interrupted);
  if (!why)
    return {};
  return fail(
    code_of(why),
    fmt::format(
      "cannot use the data directory {}: {}", files.path_of(""), sentence_of(why)));
}

} // namespace troupe::migration
