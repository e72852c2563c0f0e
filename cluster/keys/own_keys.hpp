/// Reads and writes the secret keys with which this process authenticates to a cluster. They come
/// from a file or the environment, never from arguments, which every local user can read.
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

/// Tells the other modules of a node where its keys are stored.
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

/// Generates 32 random bytes for a new cluster key, the secret that all nodes share.
[[nodiscard]] expected<std::string> random_key();

/// Creates a file that only its owner can read. Fails with ec::already_exists if there is one.
[[nodiscard]] error create_key_file(const std::string& path, const std::string& text);

/// Returns an error if the key file is missing, or this process lacks permission to replace it.
[[nodiscard]] error check_key_file_replaceable(const std::string& path);

/// Replaces a key file atomically, even across a crash. Keeps its owner, group and mode. `path` may
/// be a symbolic link; root follows only links that root owns.
[[nodiscard]] error replace_key_file(const std::string& path, const std::string& text);

/// Creates or atomically overwrites a key file. Afterwards only this user can read it.
[[nodiscard]] error write_key_file(const std::string& path, const std::string& text);

} // namespace troupe::cluster
