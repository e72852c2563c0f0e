/// The cluster keys that a node keeps in its data directory, once they have replaced those of its
/// configuration. So the configured key file may be read-only.
///
/// The file also says which keys it replaces, and applies only if the configuration has one of
/// these. Any other key there was put there on purpose, for example after a leak.
/// docs/internals/formats/join.md describes the file. All functions block.
#pragma once

#include "cluster/keys/keys.hpp"
#include "cluster/keys/tls_channel.hpp"

#include <string>

namespace troupe::cluster {

[[nodiscard]] std::string kept_keys_file(const std::string& data_dir);

/// Puts the kept keys in the place of `configured`, if they replace these. Changes no file.
/// Fails with ec::corrupt if the file is damaged, and with ec::system.
[[nodiscard]] error use_kept_keys(tls_keys& configured, const std::string& data_dir);

/// Stores durably that `next` replaces `present`, and all that `present` has replaced.
[[nodiscard]] error
keep_keys(const std::string& data_dir, const key_ring& present, const key_ring& next);

} // namespace troupe::cluster
