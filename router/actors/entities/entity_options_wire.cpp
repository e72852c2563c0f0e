#include "router/actors/entities/entity_options_wire.hpp"

#include "router/calls/entity_key.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/unknown_field_set.h>

namespace troupe::router {

namespace {

using google::protobuf::UnknownField;

// The numbers in troupe/options.proto.
constexpr auto entity_option = 51'510;
constexpr auto state_option = 51'511;
constexpr auto rows_option = 51'512;
constexpr auto event_option = 51'511;

/// Reads the options from their bytes, because the program may not know their definitions.
template <class Visitor>
void visit_options(
  const google::protobuf::Message& options, UnknownField::Type type, Visitor visit) {
  auto all = google::protobuf::UnknownFieldSet{};
  if (all.ParseFromString(options.SerializeAsString()))
    for (auto i = 0; i < all.field_count(); ++i)
      if (all.field(i).type() == type)
        visit(all.field(i));
}

} // namespace

entity_options entity_options_of(const google::protobuf::ServiceDescriptor& x) {
  auto result = entity_options{};
  visit_options(
    x.options(), UnknownField::TYPE_LENGTH_DELIMITED, [&](const UnknownField& each) {
      const auto& bytes = each.length_delimited();
      if (each.number() == entity_option)
        result.key = bytes;
      else if (each.number() == state_option)
        result.state = bytes;
      else if (each.number() == rows_option)
        result.rows.emplace(entity_key(bytes, 1), entity_key(bytes, 2));
    });
  return result;
}

bool is_entity_service(const google::protobuf::ServiceDescriptor& x) {
  return !entity_options_of(x).key.empty();
}

std::uint32_t entity_field_of(const google::protobuf::MethodDescriptor& x) {
  const auto* field
    = x.input_type()->FindFieldByName(entity_options_of(*x.service()).key);
  const auto is_text = field != nullptr && !field->is_repeated()
                       && field->type() == google::protobuf::FieldDescriptor::TYPE_STRING;
  return is_text ? static_cast<std::uint32_t>(field->number()) : 0;
}

bool is_event_method(const google::protobuf::MethodDescriptor& x) {
  auto result = false;
  visit_options(x.options(), UnknownField::TYPE_VARINT, [&](const UnknownField& each) {
    result = result || (each.number() == event_option && each.varint() != 0);
  });
  return result;
}

} // namespace troupe::router
