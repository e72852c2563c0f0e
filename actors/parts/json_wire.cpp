// Converts Protobuf messages to JSON. Protobuf's own converter prints 64-bit numbers as
// strings, which scripts would have to convert.
#include "actors/base/text_gate.hpp"
#include "actors/parts/json.hpp"

#include <string>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>
#include <nlohmann/json.hpp>

namespace troupe::parts {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// The value of a field, or of element `index` of a repeated field. -1: not repeated.
std::string value_of(const Message& x, const FieldDescriptor* field, int index) {
  const auto* in = x.GetReflection();
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE)
    return to_json(
      index < 0 ? in->GetMessage(x, field) : in->GetRepeatedMessage(x, field, index));
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING)
    return json_text(
      index < 0 ? in->GetString(x, field) : in->GetRepeatedString(x, field, index));
  auto text = std::string{};
  google::protobuf::TextFormat::PrintFieldValueToString(x, field, index, &text);
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_ENUM)
    return json_text(text);
  return text == "nan" || text == "inf" || text == "-inf" ? "null" : text;
}

std::string list_of(const Message& x, const FieldDescriptor* field) {
  auto result = std::string{"["};
  for (int i = 0; i < x.GetReflection()->FieldSize(x, field); ++i)
    result += (i > 0 ? "," : "") + value_of(x, field, i);
  return result + "]";
}

} // namespace

std::string json_text(std::string_view x) {
  using nlohmann::json;
  return json(x).dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string
json_object(std::initializer_list<std::pair<std::string_view, json_value>> members) {
  const auto member
    = [](const auto& x) { return json_text(x.first) + ":" + x.second.text; };
  return "{" + join(members, ",", member) + "}";
}

bool is_json(std::string_view text) { return nlohmann::json::accept(gated_json(text)); }

std::string indented_json(std::string_view text) {
  using json = nlohmann::ordered_json;
  return json::parse(gated_json(text))
    .dump(2, ' ', false, json::error_handler_t::replace);
}

std::string to_json(const Message& x) {
  const auto* type = x.GetDescriptor();
  auto result = std::string{"{"};
  for (int i = 0; i < type->field_count(); ++i) {
    const auto* field = type->field(i);
    result += (i > 0 ? "," : "") + json_text(field->name()) + ":";
    if (field->is_repeated())
      result += list_of(x, field);
    else if (field->has_presence() && !x.GetReflection()->HasField(x, field))
      result += "null";
    else
      result += value_of(x, field, -1);
  }
  return result + "}";
}

} // namespace troupe::parts
