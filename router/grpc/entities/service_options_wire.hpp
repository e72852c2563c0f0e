/// Reads the options of troupe/options.proto from a service that the program was not compiled for.
#pragma once

#include "actors/base/log.hpp"
#include "router/calls/service.hpp"

#include <cstdint>
#include <map>
#include <string>

#include <google/protobuf/descriptor.h>

namespace troupe::router::grpc {

struct entity_options {
  std::string key;   ///< The name of a field. Empty: the service is no entity.
  std::string state; ///< The name of a type. May be empty.
  std::map<std::string, std::string> rows; ///< The names of types, by those of the rows.
};

[[nodiscard]] entity_options
entity_options_of(const google::protobuf::ServiceDescriptor& x);

[[nodiscard]] bool is_entity_service(const google::protobuf::ServiceDescriptor& x);

/// The number of the request's field with the key of the entity; 0 if there is no such text.
[[nodiscard]] std::uint32_t entity_field_of(const google::protobuf::MethodDescriptor& x);

[[nodiscard]] bool is_event_method(const google::protobuf::MethodDescriptor& x);

/// Calls `subscribe` for the methods with the option `event`.
void subscribe_to_events(
  service_runtime& runtime, const google::protobuf::ServiceDescriptor& x,
  const registry::service_name& name, const logger& log);

} // namespace troupe::router::grpc
