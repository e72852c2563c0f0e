/// The messages of gRPC's health service, and the details of a status.
#pragma once

#include "router/calls/call.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// The values are on the wire.
enum class serving_state : std::uint8_t { serving = 1, not_serving = 2, unknown = 3 };

/// The service that a request names. None if it does not parse.
[[nodiscard]] std::optional<std::string>
health_subject(const std::string& request, content_form form);

[[nodiscard]] std::string health_reply(serving_state x, content_form form);

/// Turns the value of `details_field` into Connect's JSON array.
[[nodiscard]] std::string connect_details(std::string_view field);

} // namespace troupe::router::grpc
