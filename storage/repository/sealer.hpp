/// Encrypts (*seals*) the secrets in the catalog (the metadata shard), such as TLS private keys.
#pragma once

#include "actors/base/secret.hpp"
#include "storage/repository/backup_key.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

struct sealed_text {
  std::string key_id{}; ///< Empty: there is no text.
  std::string content{};

  friend bool operator==(const sealed_text&, const sealed_text&) = default;
};

/// Derives its key from `key_ring::authority()`, a secret that survives cluster key rotation.
class sealer {
public:
  /// For a cluster without a key. Everybody can open what it seals.
  sealer();

  /// Seals with the key of `authority` from now on, and still opens what the former keys have
  /// sealed. Returns whether the key is new.
  bool use(const secret& authority);

  /// Encrypt and decrypt. `place` is the key of the catalog entry that holds the text. `open`
  /// returns none if `place` differs, the text was altered, or its key is unknown to this sealer.
  [[nodiscard]] sealed_text seal(std::string_view place, const secret& x) const;
  [[nodiscard]] std::optional<secret>
  open(std::string_view place, const sealed_text& x) const;

  /// Seals `x` again if a former key has sealed it. Returns whether it has done so.
  bool refresh(std::string_view place, sealed_text& x) const;

  [[nodiscard]] const std::string& key_id() const { return keys_.back().id; }

private:
  struct known_key {
    std::string id;
    storage::backup_key key;
  };

  std::vector<known_key> keys_; // The last one is in use.
};

} // namespace troupe::storage
