/// The cryptography of backups, by OpenSSL.
#pragma once

#include "storage/repository/backup_key.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

inline constexpr auto backup_key_bytes = std::size_t{32};
inline constexpr auto gcm_nonce_bytes = std::size_t{12};
inline constexpr auto gcm_tag_bytes = std::size_t{16};

[[nodiscard]] std::string unpredictable_bytes(std::size_t count);

/// Returns the HMAC-SHA-256 of `purpose`, a zero and `text`. Each use of a key has its own purpose.
[[nodiscard]] std::string
keyed_hash(const backup_key& key, std::string_view purpose, std::string_view text = {});

/// AES-256-GCM. Returns a random nonce, the ciphertext and the tag, which also covers `context`.
[[nodiscard]] std::string
encrypt_text(const backup_key& key, std::string_view context, std::string_view text);

/// Reverses `encrypt_text`. Returns none if key or context differ, or if a byte has changed.
[[nodiscard]] std::optional<std::string>
decrypt_text(const backup_key& key, std::string_view context, std::string_view encrypted);

} // namespace troupe::storage
