/// The methods and the stored types of an entity, as its .proto file declares them.
#pragma once

#include "actors/base/log.hpp"
#include "router/calls/description_wire.hpp"
#include "router/calls/service.hpp"
#include "router/entities/entity_host.hpp"
#include "router/types/type_record.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>

namespace troupe::router::grpc {

/// The options of troupe/options.proto in a service that the program was not compiled for.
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

/// An entity's (persistent actor's) schema. Thread-safe. Must outlive the messages that it makes.
class entity_schema {
public:
  /// Fails with ec::invalid_argument.
  [[nodiscard]] static expected<std::shared_ptr<const entity_schema>> read(
    std::shared_ptr<const service_description> description,
    std::vector<std::string> reach = {"*"});

  /// Whether it may send to this service, or publish this type. See `entity_server::reach`.
  [[nodiscard]] bool reaches(std::string_view name) const;

  [[nodiscard]] const google::protobuf::ServiceDescriptor& service() const {
    return description_->service();
  }
  [[nodiscard]] const std::string& key_name() const { return key_name_; }
  [[nodiscard]] std::uint32_t key_field() const { return key_field_; }
  [[nodiscard]] const std::vector<entity_method>& methods() const { return methods_; }
  [[nodiscard]] const std::vector<declared_root>& stored() const { return stored_; }

  /// The type of the row with this name, or of the state. Null if none is declared.
  [[nodiscard]] const google::protobuf::Descriptor*
  stored_type(std::optional<std::string_view> row) const;

  /// `name` may lack the package of the service. Returns null if there is no such type.
  [[nodiscard]] const google::protobuf::Descriptor*
  find_type(const std::string& name) const;

  /// Returns null if the bytes have another type.
  [[nodiscard]] std::unique_ptr<google::protobuf::Message>
  parse(const google::protobuf::Descriptor& type, const std::string& bytes) const;

private:
  [[nodiscard]] error add_method(const google::protobuf::MethodDescriptor& x);
  [[nodiscard]] error
  add_stored(std::optional<std::string> rows, const std::string& type);

  std::shared_ptr<const service_description> description_;
  mutable google::protobuf::DynamicMessageFactory factory_;
  std::vector<std::string> reach_;
  std::string key_name_;
  std::uint32_t key_field_ = 0;
  std::vector<entity_method> methods_;
  std::vector<declared_root> stored_;
};

} // namespace troupe::router::grpc
