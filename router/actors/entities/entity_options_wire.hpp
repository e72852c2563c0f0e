/// Reads from Protobuf descriptors whether a service is an entity, and what it stores.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <google/protobuf/descriptor.h>

namespace troupe::router {

/// The options of troupe/options.proto in a service that the program was not compiled for.
struct entity_options {
  std::string key;   ///< The request field with the key. Empty: the service is no entity.
  std::string state; ///< The message type of the state. May be empty.
  std::map<std::string, std::string> rows; ///< Message types, by row name prefix.
};

[[nodiscard]] entity_options
entity_options_of(const google::protobuf::ServiceDescriptor& x);

[[nodiscard]] bool is_entity_service(const google::protobuf::ServiceDescriptor& x);

/// Returns the number of the request's string field with the entity's key, or 0 if there is none.
[[nodiscard]] std::uint32_t entity_field_of(const google::protobuf::MethodDescriptor& x);

[[nodiscard]] bool is_event_method(const google::protobuf::MethodDescriptor& x);

} // namespace troupe::router
