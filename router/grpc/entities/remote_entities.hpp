/// Defines a service of entities (persistent actors) whose code runs in an external gRPC server.
/// Each server is a separate provider (instance) of the service. A *turn* is one method execution.
/// An unanswered turn has changed nothing, so the caller can repeat its call at another provider.
#pragma once

#include "actors/parts/part.hpp"
#include "router/actors/entities/config.hpp"
#include "router/actors/entities/entity_memory.hpp"
#include "router/calls/call.hpp"
#include "router/calls/description_wire.hpp"
#include "router/grpc/entities/lost_turns.hpp"
#include "router/grpc/entities/schema_wire.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {
class type_checks;
} // namespace troupe::router

namespace troupe::router::grpc {

class worker_client;

/// The gRPC services that run turns. Not offered to the cluster: a caller could pass any state.
inline constexpr auto entity_code_service
  = std::string_view{"troupe.entities.v1.EntityCode"};
inline constexpr auto entity_stream_service
  = std::string_view{"troupe.entities.v1.EntityStream"};
inline constexpr auto entity_code_path
  = std::string_view{"/troupe.entities.v1.EntityCode/Run"};

/// What entities need of their node.
struct entity_node {
  const actors::actor_context* context = nullptr; ///< Outlives the services.
  entity_config config{};
  random_source random{0};
  std::shared_ptr<type_checks> types{};    ///< Null: stored types are not checked.
  std::shared_ptr<entity_memory> memory{}; ///< Null: each service has its own.
  std::shared_ptr<lost_turns> lost = std::make_shared<lost_turns>();
};

/// Collects the `entity_node` from a node's environment. @pre the module "types" has started.
[[nodiscard]] entity_node entity_node_of(parts::environment& in);

/// One service of entities at one external gRPC server.
struct entity_server {
  registry::service_name name;
  std::shared_ptr<const service_description> description;
  std::shared_ptr<worker_client> worker;
  /// Glob patterns for the services that the server may send to, and the events it may publish.
  std::vector<std::string> reach{"*"};
};

/// Names the server in alerts about its stored types.
[[nodiscard]] inline std::string
entity_server_title(const std::string& service, const std::string& address) {
  return service + " at " + address;
}

/// Defines the service, which takes no calls until the cluster has accepted the types that it
/// stores. Fails with ec::invalid_argument if the .proto file describes no valid entity.
[[nodiscard]] expected<service_definition>
define_remote_entities(entity_server server, const entity_node& node);

} // namespace troupe::router::grpc
