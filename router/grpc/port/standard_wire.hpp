/// Encodes and decodes gRPC's standard health and status messages. `form` is Protobuf or JSON.
#pragma once

#include "router/calls/call.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// The health of a service, with the numbers of grpc.health.v1.
enum class serving_state : std::uint8_t { serving = 1, not_serving = 2, unknown = 3 };

/// Returns the service that a health check asks about. None if `request` does not parse.
[[nodiscard]] std::optional<std::string>
health_subject(const std::string& request, content_form form);

[[nodiscard]] std::string health_reply(serving_state x, content_form form);

/// Turns the trailer `grpc-status-details-bin` into the JSON array of the Connect protocol.
[[nodiscard]] std::string connect_details(std::string_view field);

} // namespace troupe::router::grpc
