/// Sanitizes the error texts of failed backups, for cluster metadata, the event log and alerts.
#pragma once

#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// Cuts `text` to 1000 bytes, replaces control characters and invalid UTF-8 by '?', and drops a
/// final full stop. An object store may answer with anything, and Protobuf refuses invalid UTF-8.
[[nodiscard]] std::string storable_text(std::string_view text);

/// Returns the message of `why`, sanitized by `storable_text`.
[[nodiscard]] std::string reason_of(const error& why);

} // namespace troupe::router
