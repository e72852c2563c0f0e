/// Translates between JSON and serialized Protobuf messages directly, in the common cases.
///
/// Protobuf's library rebuilds the information about a type for each message, which costs many times
/// as much as translating a small one. These functions return the same bytes as the library, or
/// nothing. Then the caller asks the library, which so remains the only judge of what is an error.
///
/// They decline proto2, Protobuf's own types except `Empty`, deep nesting, and rare spellings such
/// as `1e3` for an integer. Thread-safe. Source: protobuf.dev/programming-guides/json.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace google::protobuf {
class Descriptor;
} // namespace google::protobuf

namespace troupe::router {

/// Returns the message of `type` that `json` describes, as `JsonToBinaryString` serializes it.
[[nodiscard]] std::optional<std::string>
protobuf_from_json(const google::protobuf::Descriptor& type, std::string_view json);

/// Returns a serialized message of `type` as `BinaryToJsonString` prints it, with the field names of
/// the .proto file, and with the fields that have their default values.
[[nodiscard]] std::optional<std::string>
json_from_protobuf(const google::protobuf::Descriptor& type, std::string_view message);

} // namespace troupe::router
