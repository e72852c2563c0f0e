/// Parses untrusted JSON into a Protobuf message.
#pragma once

#include "actors/base/text_gate.hpp"

#include <string_view>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe::actors {

/// Tight limits for JSON that is parsed on an event loop, which must not be kept busy.
inline constexpr auto few_json_values
  = text_limits{.depth_max = 16, .values_max = 10'000};

/// Parses `text` into `result`, skipping a byte order mark. Fails with ec::invalid_argument if
/// `text` exceeds the limits `most`, or with ec::malformed and Protobuf's error message.
[[nodiscard]] error read_json(
  std::string_view text, google::protobuf::Message& result, const text_limits& most = {},
  bool skips_unknown_fields = false);

} // namespace troupe::actors
