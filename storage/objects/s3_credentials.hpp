/// The access key of S3, from a file or from variables. No server is ever asked for one.
#pragma once

#include "actors/base/secret.hpp"
#include "storage/objects/s3_place.hpp"

#include <string>
#include <string_view>

namespace troupe::storage {

struct s3_credentials {
  std::string key_id{};
  secret key{};
  secret session_token{}; ///< May be empty.
};

/// Reads the section `[profile]` of a credentials file of AWS, or lines without a section. These may
/// be those of a shell: `export AWS_ACCESS_KEY_ID="..."`. No error repeats a line of the file.
[[nodiscard]] expected<s3_credentials> parse_s3_credentials(
  std::string_view text, const std::string& path, const std::string& profile);

[[nodiscard]] expected<s3_credentials> s3_credentials_of(const variable_reader& variable);

} // namespace troupe::storage
