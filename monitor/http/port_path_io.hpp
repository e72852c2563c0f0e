/// The routing table of the node's HTTP server: each path with its handler and who may use it.
/// Access is checked once the headers of a request have arrived, before its body.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/parts/part.hpp"
#include "router/http/exchange.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace troupe::monitor {

class event_streams;

inline constexpr auto health_path = std::string_view{"/health"};

/// The role that a client's access key needs, if keys are in use. Operators may use all paths.
enum class port_access : std::uint8_t {
  everybody, ///< Also clients without a key.
  viewers,   ///< Read-only users.
  apps,      ///< Programs that call services.
  all_keys,  ///< Any authenticated client.
};

/// A request whose head has arrived, and whose client may use the path.
struct port_request {
  const router::request_head& head;
  router::http_client& client;
  actors::peer_proof who; ///< Whose key the client has, and its address.
};

struct port_path {
  std::string_view path; ///< With a trailing slash, matches as a prefix.
  port_access access{};
  std::function<std::unique_ptr<router::http_exchange>(const port_request&)> answer;
};

/// Returns the routes of the node `in`. The first match wins. `events` serves /api/events.
/// @pre `in` and `events` outlive the result.
[[nodiscard]] std::vector<port_path>
port_paths(const parts::environment& in, event_streams& events);

} // namespace troupe::monitor
