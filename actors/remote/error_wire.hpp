/// Serializes errors as Protobuf (actors.proto), so that they can be sent to other processes.
#pragma once

#include "actors/base/error.hpp"

#include <string>
#include <string_view>

namespace troupe::actors {

/// Serializes `x`. An error whose code is not one of troupe's (`ec`) becomes ec::internal, with
/// `render(x)` as its text.
[[nodiscard]] std::string encode_error(const error& x);

/// Parses `bytes` into `result`. If they are malformed, returns false and changes nothing.
[[nodiscard]] bool decode_error(std::string_view bytes, error& result);

} // namespace troupe::actors
