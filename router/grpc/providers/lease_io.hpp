/// Lets a gRPC server register itself over HTTP: PUT begins or renews its lease, and DELETE ends it.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/parts/locator.hpp"
#include "router/http/handler_io.hpp"

#include <string_view>

namespace troupe::router::grpc {

inline constexpr auto lease_path = std::string_view{"/providers"};

void answer_lease(
  const parts::locator& node, http_request&& x, actors::client_identity who,
  const http_responder& respond);

} // namespace troupe::router::grpc
