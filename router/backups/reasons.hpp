/// Texts that say why a backup has failed. They go to the catalog, the journal and alerts.
#pragma once

#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// Returns at most 1000 bytes of UTF-8, without control characters and without a full stop. A store
/// may answer with anything, and Protobuf refuses a message with other bytes in a text.
[[nodiscard]] std::string storable_text(std::string_view text);

/// The sentence of `why`, as `storable_text` returns it.
[[nodiscard]] std::string reason_of(const error& why);

} // namespace troupe::router
