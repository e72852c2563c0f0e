/// Makes a service of the entities whose code runs in a gRPC server.
///
/// Each server is a provider of its own. A turn that does not come back has changed nothing, so
/// its call counts as not executed, and the caller repeats it at another provider.
#pragma once

#include "actors/parts/part.hpp"
#include "router/calls/description_wire.hpp"
#include "router/entities/entity_config.hpp"
#include "router/grpc/entities/service_options_wire.hpp"
#include "router/grpc/entities/turn_sender.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::router {
class type_checks;
} // namespace troupe::router

namespace troupe::router::grpc {

/// What entities need of their node.
struct entity_node {
  const actors::actor_context* context = nullptr; ///< Outlives the services.
  entity_config config{};
  random_source random{0};
  std::shared_ptr<type_checks> types{}; ///< Null: stored types are not checked.
};

/// @pre the part "types" has started.
[[nodiscard]] entity_node entity_node_of(parts::environment& in);

struct entity_server {
  registry::service_name name;
  std::string address; ///< For messages.
  std::shared_ptr<const service_description> description;
  /// Is called whenever the actor of the service starts.
  std::function<turn_sender(service_runtime&)> connect;
  /// Patterns for the services that it may send to, and the types that it may publish.
  std::vector<std::string> reach{"*"};
};

/// The subject of the troubles with its stored types.
[[nodiscard]] inline std::string
entity_server_title(const std::string& service, const std::string& address) {
  return service + " at " + address;
}

/// The service is held until the catalog has accepted its stored types.
/// Fails with ec::invalid_argument if its .proto file describes no valid entity.
[[nodiscard]] expected<service_definition>
define_remote_entities(entity_server server, const entity_node& node);

} // namespace troupe::router::grpc
