#include "router/grpc/entities/schema_wire.hpp"

#include "actors/base/glob.hpp"
#include "router/actors/outbox/subscribe.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>

namespace troupe::router::grpc {

void subscribe_to_events(
  service_runtime& runtime, const google::protobuf::ServiceDescriptor& x,
  const registry::service_name& name, const logger& log) {
  auto who = event_subscriber{name.interface_name, to_string(name)};
  for (auto i = 0; i < x.method_count(); ++i) {
    const auto& method = *x.method(i);
    if (!is_event_method(method))
      continue;
    who.methods.emplace(method.input_type()->full_name(), method.name());
    who.entity_field = entity_field_of(method);
  }
  subscribe(runtime, who, log);
}

expected<std::shared_ptr<const entity_schema>> entity_schema::read(
  std::shared_ptr<const service_description> description,
  std::vector<std::string> reach) {
  const auto& service = description->service();
  const auto options = entity_options_of(service);
  if (service.method_count() == 0)
    return fail(
      ec::invalid_argument,
      fmt::format("the entity {} has no method", service.full_name()));
  auto result = std::make_shared<entity_schema>();
  result->description_ = std::move(description);
  result->reach_ = std::move(reach);
  result->key_name_ = options.key;
  result->key_field_ = entity_field_of(*service.method(0));
  for (auto i = 0; i < service.method_count(); ++i)
    if (auto why = result->add_method(*service.method(i)))
      return why;
  if (!options.state.empty())
    if (auto why = result->add_stored(std::nullopt, options.state))
      return why;
  for (const auto& [name, type] : options.rows)
    if (auto why = result->add_stored(name, type))
      return why;
  return std::shared_ptr<const entity_schema>{std::move(result)};
}

bool entity_schema::reaches(std::string_view name) const {
  return std::ranges::any_of(
    reach_, [name](const auto& x) { return glob_matches(x, name); });
}

error entity_schema::add_method(const google::protobuf::MethodDescriptor& x) {
  if (x.client_streaming())
    return fail(
      ec::invalid_argument,
      fmt::format("{} takes a stream, which no method of an entity can", x.full_name()));
  if (key_field_ == 0 || entity_field_of(x) != key_field_)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "{} needs a field 'string {}', because it is the key of the entity {}; it has the same "
        "number in all requests of the service",
        x.input_type()->full_name(), key_name_, service().full_name()));
  methods_.push_back(
    {x.name(), is_idempotent(x), x.server_streaming(),
     factory_.GetPrototype(x.input_type()), factory_.GetPrototype(x.output_type())});
  return {};
}

error entity_schema::add_stored(
  std::optional<std::string> rows, const std::string& type) {
  const auto* found = find_type(type);
  if (found == nullptr)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "the option (troupe.options.{}) of {} names {:?}, which is no message of its file or "
        "of an imported one",
        rows ? "rows" : "state", service().full_name(), type));
  stored_.push_back({std::move(rows), found});
  return {};
}

const google::protobuf::Descriptor*
entity_schema::stored_type(std::optional<std::string_view> row) const {
  for (const auto& x : stored_)
    if (x.rows ? row && row->starts_with(*x.rows + '/') : !row)
      return x.type;
  return nullptr;
}

const google::protobuf::Descriptor*
entity_schema::find_type(const std::string& name) const {
  const auto& file = *service().file();
  const auto* own = file.pool()->FindMessageTypeByName(file.package() + '.' + name);
  return own != nullptr ? own : file.pool()->FindMessageTypeByName(name);
}

std::unique_ptr<google::protobuf::Message> entity_schema::parse(
  const google::protobuf::Descriptor& type, const std::string& bytes) const {
  auto result
    = std::unique_ptr<google::protobuf::Message>{factory_.GetPrototype(&type)->New()};
  if (!result->ParseFromString(bytes))
    result.reset();
  return result;
}

} // namespace troupe::router::grpc
