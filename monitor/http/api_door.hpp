/// Runs shell commands over HTTP (docs/reference/api.md).
#pragma once

#include "actors/parts/part.hpp"
#include "actors/peer_proof.hpp"
#include "router/http_handler_door.hpp"

namespace troupe::monitor {

/// Answers requests to /api and to all paths below it.
void answer_api(
  const parts::environment& in, const actors::peer_proof& who, router::http_request x,
  const router::http_responder& respond);

} // namespace troupe::monitor
