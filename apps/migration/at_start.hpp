/// Migrates a data directory of release 0.1 (commit 7d9aa6a) on the real disk, before a node
/// starts.
#pragma once

#include "actors/base/config_set.hpp"
#include "actors/base/log.hpp"
#include "actors/os/posix_disk.hpp"

#include <functional>

namespace troupe::migration {

/// Converts the data directory `files` to today's format, if release 0.1 wrote it. Blocks. Fails
/// with `ec::stopping` soon after `is_interrupted` has returned true. Errors name the directory.
/// @pre the directory is locked.
[[nodiscard]] error migrate_at_start(
  actors::posix_disk& files, const config_set& config, const logger& log,
  const std::function<bool()>& is_interrupted);

} // namespace troupe::migration
