/// Reads JSON that comes from outside, such as the body of a web request.
#pragma once

#include <string>
#include <string_view>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe {

/// Parses `text` into `result`. Returns an error message, or an empty string on success.
///
/// Use it instead of Protobuf's own parser, which takes seconds for 40 kB of nested lists. This one
/// refuses more than 100 levels at once.
[[nodiscard]] std::string
parse_json(std::string_view text, google::protobuf::Message& result);

} // namespace troupe
