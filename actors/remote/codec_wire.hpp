/// Registers messages that are sent between nodes as Protobuf.
///
/// A new message between nodes is edited in four places: the `.proto` file, the header
/// with its struct, the actor that handles it, and the folder's `x_wire.cpp`, which has
/// two functions and one line:
///
///     void to_wire(const greeting& x, v1::Greeting& out);
///     bool from_wire(const v1::Greeting& in, greeting& out); // false: malformed
///
///     void register_codecs(actors::message_codecs& codecs) {
///       add_codec<greeting, v1::Greeting>(codecs, lane::control, to_wire, from_wire);
///     }
#pragma once

#include "actors/base/error.hpp"
#include "actors/remote/codec.hpp"

#include <limits>
#include <string>
#include <string_view>

#include <google/protobuf/message_lite.h>

namespace troupe::actors {

/// Parses `bytes`, which may come from an untrusted peer. Returns false when they are not
/// a valid `out`, whose content is then unspecified.
[[nodiscard]] inline bool
parse_wire(std::string_view bytes, google::protobuf::MessageLite& out) {
  return bytes.size() <= std::numeric_limits<int>::max()
         && out.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

/// Registers a codec that sends `T` to other nodes as the Protobuf message `Wire`. `lane` selects
/// one of the two connections between nodes: control (small and urgent) or bulk. `to_wire` fills an
/// empty `Wire`. `from_wire` fills a default-constructed `T` and returns false for a value that
/// `to_wire` cannot have written; the receiver then gets ec::malformed. Overloaded functions need
/// no cast. A `from_wire` that takes `Wire&` may move values out of it.
///
/// `name` identifies the codec on the wire and must never change. Give one only when two
/// types share a `Wire`.
/// @pre neither `T` nor `name` was registered before.
template <
  class T, class Wire, class ToWire = void (*)(const T&, Wire&),
  class FromWire = bool (*)(const Wire&, T&)>
void add_codec(
  message_codecs& codecs, lane lane, ToWire to_wire, FromWire from_wire,
  const std::string& name = Wire::descriptor()->full_name()) {
  codecs.add<T>(
    name, lane,
    [to_wire](const T& x) {
      auto out = Wire{};
      to_wire(x, out);
      return out.SerializeAsString();
    },
    [name, from_wire](std::string_view bytes) -> expected<T> {
      auto in = Wire{};
      auto result = T{};
      if (!parse_wire(bytes, in) || !from_wire(in, result))
        return fail(ec::malformed, "a message of type " + name + " does not parse");
      return result;
    });
}

} // namespace troupe::actors
