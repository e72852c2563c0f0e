/// What both directions of direct_json_wire.hpp must know about the types of a .proto file.
#pragma once

#include "router/calls/protobuf_fields.hpp"

#include <cstdint>

#include <google/protobuf/descriptor.h>

namespace troupe::router {

/// The deepest nesting of messages that is translated directly. It is below the library's limits.
inline constexpr auto direct_json_depth_max = 24;

/// Whether JSON shows a message of this type as a plain object of its fields, by the rules of proto3.
[[nodiscard]] inline bool is_plain_object(const google::protobuf::Descriptor& x) {
  return x.file()->syntax() == google::protobuf::FileDescriptor::SYNTAX_PROTO3
         && (!x.full_name().starts_with("google.protobuf.") || x.name() == "Empty");
}

/// Whether JSON shows the values by their names, unlike those of `google.protobuf.NullValue`.
[[nodiscard]] inline bool is_plain_enum(const google::protobuf::EnumDescriptor& x) {
  return !x.full_name().starts_with("google.protobuf.");
}

/// The wire type of a single value of the field.
[[nodiscard]] inline wire_type
value_wire_type(const google::protobuf::FieldDescriptor& x) {
  using field = google::protobuf::FieldDescriptor;
  switch (x.type()) {
    case field::TYPE_DOUBLE:
    case field::TYPE_FIXED64:
    case field::TYPE_SFIXED64:
      return wire_type::fixed_64;
    case field::TYPE_FLOAT:
    case field::TYPE_FIXED32:
    case field::TYPE_SFIXED32:
      return wire_type::fixed_32;
    case field::TYPE_STRING:
    case field::TYPE_BYTES:
    case field::TYPE_MESSAGE:
      return wire_type::sized;
    default:
      return wire_type::varint;
  }
}

/// Remembers which oneofs of a message have a value. An `optional` field is a oneof of its own.
class taken_oneofs {
public:
  /// Returns false if the oneof of `x` has a value already, or is beyond the 64th.
  [[nodiscard]] bool take(const google::protobuf::FieldDescriptor& x) {
    const auto* group = x.containing_oneof();
    if (group == nullptr)
      return true;
    const auto index = static_cast<unsigned>(group->index());
    if (index >= 64 || (bits_ >> index & 1U) != 0)
      return false;
    bits_ |= std::uint64_t{1} << index;
    return true;
  }

private:
  std::uint64_t bits_ = 0;
};

} // namespace troupe::router
