/// The address of an S3 bucket for backups (`s3_place`), and the request URLs built from it.
/// The URLs are already in the canonical form that S3 signs. Their parameters are sorted and always
/// have an equals sign. In object names and values, special characters are percent-encoded with
/// capital hex digits.
#pragma once

#include "storage/objects/object_store.hpp"

#include <functional>
#include <map>
#include <string>

namespace troupe::storage {

/// Returns a variable of the environment, or an empty text.
using variable_reader = std::function<std::string(const char* name)>;

struct s3_place {
  /// "https://host:port", with the bucket if it is part of the host.
  std::string origin{};
  std::string bucket{};
  std::string prefix{}; ///< Precedes each object name. Empty, or ends with '/'.
  std::string region{};
  bool has_bucket_in_path = true; ///< Path-style URLs; false: virtual-hosted style.
  std::string
    encryption{}; ///< As in x-amz-server-side-encryption. Empty: no such header.
  std::string kms_key{};

  [[nodiscard]] std::string object_url(const std::string& name) const;
  [[nodiscard]] std::string
  bucket_url(const std::map<std::string, std::string>& query) const;

  /// "s3://bucket/prefix"
  [[nodiscard]] std::string location() const;
};

/// Resolves the bucket's address from settings and environment. Fails with ec::invalid_config.
[[nodiscard]] expected<s3_place>
s3_place_of(const object_store_settings& x, const variable_reader& variable);

/// Returns the URL of the Security Token Service for `place`. Fails with ec::invalid_config.
[[nodiscard]] expected<std::string>
sts_url_of(const s3_place& place, const variable_reader& variable);

/// Returns `text` without blanks and line ends around it, and without quotes around the rest.
[[nodiscard]] std::string bare_value(std::string_view text);

} // namespace troupe::storage
