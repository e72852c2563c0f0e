/// Runs shell commands over HTTP (docs/reference/api.md).
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/parts/part.hpp"
#include "router/http/handler_io.hpp"

namespace troupe::monitor {

/// Answers requests to /api and to all paths below it.
void answer_api(
  const parts::environment& in, const actors::peer_proof& who, router::http_request x,
  const router::http_responder& respond);

} // namespace troupe::monitor
