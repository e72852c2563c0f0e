/// The HTTP handler that runs admin commands, such as `status` (docs/reference/api.md).
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/parts/part.hpp"
#include "router/http/handler_io.hpp"

namespace troupe::monitor {

/// Runs the command in `x`, a request to /api or below, for the authenticated client `who` on the
/// node `in`. Passes the JSON result to `respond`. Commands that change something need POST.
void answer_api(
  const parts::environment& in, const actors::peer_proof& who, router::http_request x,
  const router::http_responder& respond);

} // namespace troupe::monitor
