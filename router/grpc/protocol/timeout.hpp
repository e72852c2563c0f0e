/// The field `grpc-timeout`: up to eight digits and a unit, such as `250m`.
#pragma once

#include "actors/base/time.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// None if `text` is not valid. Longer times than a year count as a year.
[[nodiscard]] std::optional<duration> parse_grpc_timeout(std::string_view text);

/// Rounds up, so that the server does not give up before its caller.
[[nodiscard]] std::string timeout_text(duration x);

} // namespace troupe::router::grpc
