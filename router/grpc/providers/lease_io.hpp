/// Lets an external gRPC server register its services over HTTP, for a limited time (a *lease*).
#pragma once

#include "actors/access/rights.hpp"
#include "actors/parts/locator.hpp"
#include "router/http/handler_io.hpp"

#include <string_view>

namespace troupe::router::grpc {

inline constexpr auto lease_path = std::string_view{"/providers"};

/// Answers a request of the client `who` for `lease_path`. PUT begins or renews the lease, and
/// DELETE ends it. The body describes the server in JSON. `respond` may be called later.
void answer_lease(
  const parts::locator& node, http_request&& x, actors::client_identity who,
  const http_responder& respond);

} // namespace troupe::router::grpc
