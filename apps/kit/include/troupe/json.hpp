/// Parses untrusted JSON, such as the body of a web request, into a Protobuf message.
#pragma once

#include <string>
#include <string_view>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe {

/// Parses `text` into `result`. Returns an error message, or an empty string on success.
/// Use it instead of Protobuf's own parser, which takes seconds for 40 kB of nested lists. This
/// function immediately rejects nesting deeper than 100 levels.
[[nodiscard]] std::string
parse_json(std::string_view text, google::protobuf::Message& result);

} // namespace troupe
