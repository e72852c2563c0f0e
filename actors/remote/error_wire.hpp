/// The Protobuf form of errors (actors.proto).
#pragma once

#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::actors {

/// Errors without a code of `ec` are sent as ec::internal, with `render(x)` as their
/// text.
[[nodiscard]] std::string encode_error(const error& x);

/// Returns false and leaves `result` unchanged if `bytes` do not hold an error.
[[nodiscard]] bool decode_error(std::string_view bytes, error& result);

} // namespace troupe::actors
