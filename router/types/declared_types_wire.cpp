#include "router/types/record.pb.h"
#include "router/types/type_record.hpp"

#include <algorithm>
#include <cstddef>
#include <map>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

namespace troupe::router {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

v1::FieldForm form_of(const FieldDescriptor& x) {
  auto result = v1::FieldForm{};
  result.set_name(x.name());
  result.set_type(x.type());
  result.set_count(
    x.is_map()        ? v1::FieldForm::MAP
    : x.is_repeated() ? v1::FieldForm::REPEATED
    : x.is_required() ? v1::FieldForm::REQUIRED
                      : v1::FieldForm::SINGLE);
  if (const auto* group = x.real_containing_oneof())
    result.set_oneof_name(group->name());
  auto declaration = google::protobuf::FieldDescriptorProto{};
  x.CopyTo(&declaration);
  result.set_default_value(declaration.default_value());
  return result;
}

/// Appends `x` unless `known` has it.
std::uint32_t index_in(std::vector<const Descriptor*>& known, const Descriptor* x) {
  const auto result = std::ranges::find(known, x) - known.begin();
  if (result == std::ssize(known))
    known.push_back(x);
  return static_cast<std::uint32_t>(result);
}

v1::StoredField
field_of(const FieldDescriptor& x, std::vector<const Descriptor*>& known) {
  auto result = v1::StoredField{};
  result.set_number(static_cast<std::uint32_t>(x.number()));
  *result.add_forms() = form_of(x);
  if (x.message_type() != nullptr)
    result.set_message(index_in(known, x.message_type()));
  if (const auto* values = x.enum_type())
    for (auto i = 0; i < values->value_count(); ++i) {
      auto& value = *result.add_values();
      value.set_name(values->value(i)->name());
      value.set_number(values->value(i)->number());
    }
  return result;
}

} // namespace

std::string
declare_types(const std::vector<declared_root>& roots, std::uint32_t key_number) {
  auto result = v1::TypeRecord{};
  result.set_key_number(key_number);
  auto by_name = std::map<std::optional<std::string>, const Descriptor*>{};
  for (const auto& x : roots)
    by_name.emplace(x.rows, x.type);
  auto known = std::vector<const Descriptor*>{};
  for (const auto& [rows, type] : by_name) {
    auto& root = *result.add_roots();
    if (rows)
      root.set_rows(*rows);
    root.set_message(index_in(known, type));
  }
  // NOLINTNEXTLINE(modernize-loop-convert): the list grows meanwhile.
  for (std::size_t next = 0; next < known.size(); ++next) {
    const auto* type = known[next];
    auto& message = *result.add_messages();
    message.set_name(type->full_name());
    for (auto i = 0; i < type->field_count(); ++i)
      *message.add_fields() = field_of(*type->field(i), known);
  }
  return result.SerializeAsString();
}

} // namespace troupe::router
