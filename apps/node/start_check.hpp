/// Checks before a node starts the files that its settings name: keys, data directory and others.
#pragma once

#include "actors/base/config_set.hpp"
#include "cluster/keys/tls_channel.hpp"

#include <memory>
#include <string_view>

namespace troupe::apps {

/// Runs the checks, and returns the keys of `cluster.key_file` or the environment, or null. Changes
/// no file, takes no lock and opens no socket, so the node may be running. `exit_code_of`
/// distinguishes configuration errors from disk failures.
/// @pre `validate(config)` returns none.
[[nodiscard]] expected<std::shared_ptr<cluster::tls_keys>>
check_start(const config_set& config);

/// Fails with ec::invalid_config if `path`, the value of the setting `key`, begins with an
/// unexpanded `~`. A normal start skips this check: like earlier releases, it takes `~` literally.
[[nodiscard]] error check_no_tilde(std::string_view key, std::string_view path);

/// `troupe node --check`. Prints the result, and returns the exit code.
[[nodiscard]] int run_check(const config_set& config);

/// Fails with ec::invalid_config if the node would run in another cluster than the one whose id is
/// saved in the folder `join.seeds_dir`, as when its data volume is not mounted.
[[nodiscard]] error check_data_of_cluster(const config_set& config);

} // namespace troupe::apps
