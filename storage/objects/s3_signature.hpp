/// Signs a request to S3 with AWS Signature Version 4. libcurl can do that too, but its rules
/// change between versions: 7.88 sorts the headers for KMS wrongly, and 8.14 refuses to sign a
/// path that it must send unchanged.
#pragma once

#include "actors/base/time.hpp"
#include "actors/fetch/web_client.hpp"
#include "storage/objects/s3_credentials.hpp"

#include <string>

namespace troupe::storage {

/// Adds the headers of the signature to `x`. `checksum` is the body's SHA-256.
/// @pre The URL is canonical, as those of `s3_place` are, and header names are in lower case.
void sign_s3_request(
  actors::web_request& x, const std::string& checksum, const s3_credentials& credentials,
  const std::string& region, wall_point now);

} // namespace troupe::storage
