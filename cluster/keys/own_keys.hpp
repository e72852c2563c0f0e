/// The keys of this process.
///
/// A node, a shell or another program gets them from a file or from the environment, and never
/// from its arguments, which everybody on the machine can read.
#pragma once

#include "cluster/keys/tls_channel.hpp"

#include <memory>
#include <string>

namespace troupe::cluster {

/// Names the file. It is the variable of the setting `cluster.key_file`, so nodes that this
/// process starts use the same one.
inline constexpr auto key_file_variable = "TROUPE_CLUSTER_KEY_FILE";

/// Has the key itself.
inline constexpr auto key_variable = "TROUPE_KEY";

/// The file with the keys of a node. Published in the locator.
struct key_file_path {
  std::string path; ///< Empty: the key is in the environment, or there is none.
  std::string
    data_dir{}; ///< Where it keeps the keys that have replaced these (kept_keys.hpp).
};

/// Reads the keys from `file`, or else from the variable TROUPE_KEY. Returns null if there are
/// none. Fails with ec::invalid_config if the file is missing or malformed, or if others may
/// read it. A file of root may be readable by its group, as secrets in containers are.
[[nodiscard]] expected<std::shared_ptr<tls_keys>> load_keys(const std::string& file);

/// This form is for a program that has no setting for the file.
[[nodiscard]] expected<std::shared_ptr<tls_keys>> keys_of_environment();

/// The random bytes of a new cluster key.
[[nodiscard]] expected<std::string> random_key();

/// Creates a file that only its owner can read. Fails with ec::already_exists if there is one.
[[nodiscard]] error create_key_file(const std::string& path, const std::string& text);

/// Says why this process could not replace a key file; none if nothing is in the way.
[[nodiscard]] error check_key_file_replaceable(const std::string& path);

/// Replaces a key file, so that it has either the old or the new content after a crash.
/// Its owner, group and mode stay. `path` may be a link; for root, only one of its own.
[[nodiscard]] error replace_key_file(const std::string& path, const std::string& text);

/// Writes a key file that need not exist. Afterwards only this user can read it.
[[nodiscard]] error write_key_file(const std::string& path, const std::string& text);

} // namespace troupe::cluster
