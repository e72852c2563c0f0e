#include "router/calls/entity_key.hpp"

#include "router/calls/protobuf_fields.hpp"

namespace troupe::router {

std::string_view entity_key(std::string_view message, std::uint32_t field) {
  auto result = std::string_view{};
  while (!message.empty()) {
    const auto tag = take_varint(message);
    if (!tag)
      return {};
    const auto value = take_field_value(message, wire_type_in(*tag));
    if (!value)
      return {};
    if (*tag == field_tag(field, wire_type::sized))
      result = *value; // The last one counts.
  }
  return result;
}

} // namespace troupe::router
