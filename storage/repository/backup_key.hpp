/// The key that encrypts backups. It is independent of the cluster's key.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/secret.hpp"

#include <string>
#include <string_view>

namespace troupe::storage {

struct backup_key {
  secret bytes; ///< 32 bytes of key material.

  /// Returns 8 hex digits that tell keys apart, and reveal nothing.
  [[nodiscard]] std::string id() const;
};

[[nodiscard]] backup_key new_backup_key();

/// Convert a key to and from the one line of a key file.
[[nodiscard]] std::string file_text_of(const backup_key& x);
[[nodiscard]] expected<backup_key> parse_backup_key(std::string_view text);

/// Loads a key file. Refuses a file that all users may read.
[[nodiscard]] expected<backup_key> read_backup_key(const std::string& path);

/// Writes a new file with the mode 0600, durably. Never replaces one.
[[nodiscard]] error write_backup_key(const std::string& path, const backup_key& x);

} // namespace troupe::storage
