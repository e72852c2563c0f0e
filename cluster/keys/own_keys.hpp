/// The keys of this process.
///
/// A node, a shell or another program gets them from a file or from the environment, and never
/// from its arguments, which everybody on the machine can read.
#pragma once

#include "cluster/keys/tls_channel.hpp"

#include <memory>
#include <string>

namespace troupe::cluster {

/// The environment variable with the path of the key file. It also sets `cluster.key_file`, so
/// nodes that this process starts use the same file.
inline constexpr auto key_file_variable = "TROUPE_CLUSTER_KEY_FILE";

/// The environment variable that holds the key itself.
inline constexpr auto key_variable = "TROUPE_KEY";

/// Where a node's keys are stored. Published in the node's service locator.
struct key_file_path {
  std::string path;       ///< Empty: the key is in the environment, or there is none.
  std::string data_dir{}; ///< Holds the rotated keys (kept_keys.hpp).
};

/// Reads the keys from `file`, or else from the variable TROUPE_KEY. Returns null if there are
/// none. Fails with ec::invalid_config if the file is missing or malformed, or if others may
/// read it. A file of root may be readable by its group, as secrets in containers are.
[[nodiscard]] expected<std::shared_ptr<tls_keys>> load_keys(const std::string& file);

/// As `load_keys`, but takes the path from `key_file_variable`.
[[nodiscard]] expected<std::shared_ptr<tls_keys>> keys_of_environment();

/// The random bytes of a new cluster key.
[[nodiscard]] expected<std::string> random_key();

/// Creates a file that only its owner can read. Fails with ec::already_exists if there is one.
[[nodiscard]] error create_key_file(const std::string& path, const std::string& text);

/// Says why this process could not replace a key file; none if nothing is in the way.
[[nodiscard]] error check_key_file_replaceable(const std::string& path);

/// Replaces a key file atomically, even across a crash. Keeps its owner, group and mode. `path` may
/// be a symbolic link; root follows only links that root owns.
[[nodiscard]] error replace_key_file(const std::string& path, const std::string& text);

/// Writes a key file that need not exist. Afterwards only this user can read it.
[[nodiscard]] error write_key_file(const std::string& path, const std::string& text);

} // namespace troupe::cluster
