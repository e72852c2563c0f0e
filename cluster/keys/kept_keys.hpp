/// Persists the cluster key (the nodes' shared secret) after a rotation. A file in the node's data
/// directory overrides the configured key file, which may therefore be read-only.
///
/// The stored file lists the keys that it replaces, and applies only if one of them is configured.
/// Any other configured key was set on purpose, for example after a leak.
/// docs/internals/formats/join.md describes the file. All functions block.
#pragma once

#include "cluster/keys/keys.hpp"
#include "cluster/keys/tls_channel.hpp"

#include <string>

namespace troupe::cluster {

/// Returns the path of the file with the rotated keys.
[[nodiscard]] std::string kept_keys_file(const std::string& data_dir);

/// Replaces the keys in `configured` by their stored successors, if any. Changes no file.
/// Fails with ec::corrupt if the file is damaged, and with ec::system.
[[nodiscard]] error use_kept_keys(tls_keys& configured, const std::string& data_dir);

/// Stores durably that `next` replaces `present`, and all that `present` has replaced.
[[nodiscard]] error
keep_keys(const std::string& data_dir, const key_ring& present, const key_ring& next);

} // namespace troupe::cluster
