/// Reads the S3 credentials for backups from a file or the environment, never from a server.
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

/// Parses `text`, an AWS credentials file: its section `[profile]`, or lines without a section,
/// also as `export AWS_ACCESS_KEY_ID="..."`. Errors name `path`, but never quote a line.
[[nodiscard]] expected<s3_credentials> parse_s3_credentials(
  std::string_view text, const std::string& path, const std::string& profile);

/// Reads AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN through `variable`.
[[nodiscard]] expected<s3_credentials> s3_credentials_of(const variable_reader& variable);

} // namespace troupe::storage
