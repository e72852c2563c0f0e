/// Decodes base64 (RFC 4648), in which tokens and public keys are written.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::cluster {

/// Decodes base64url without padding. Returns none for other characters, and if unused bits are
/// set, because there would be several texts for one token.
[[nodiscard]] std::optional<std::string> from_base64url(std::string_view text);

/// Decodes both alphabets, with or without padding and white space.
[[nodiscard]] std::optional<std::string> from_any_base64(std::string_view text);

} // namespace troupe::cluster
