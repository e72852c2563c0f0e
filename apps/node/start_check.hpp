/// Checks the files that a node's settings refer to: keys, the data directory and others.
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

/// Fails with ec::invalid_config if `path`, the value of `key`, begins with a `~` that no shell has
/// replaced. A start accepts it as the name of a folder, as releases do.
[[nodiscard]] error check_no_tilde(std::string_view key, std::string_view path);

/// `troupe node --check`. Prints the result, and returns the exit code.
[[nodiscard]] int run_check(const config_set& config);

/// Fails with ec::invalid_config if the node would run in another cluster than the one that
/// `join.seeds_dir` names, as when its volume is not mounted.
[[nodiscard]] error check_data_of_cluster(const config_set& config);

} // namespace troupe::apps
