/// Reads the JSON of a Protobuf message that comes from outside.
#pragma once

#include "actors/base/text_gate.hpp"

#include <string_view>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe::actors {

/// For what a loop of the node reads.
inline constexpr auto few_json_values
  = text_limits{.depth_max = 16, .values_max = 10'000};

/// Fails as `check_json` does, or with ec::malformed and the words of Protobuf. Skips a byte order
/// mark.
[[nodiscard]] error read_json(
  std::string_view text, google::protobuf::Message& result, const text_limits& most = {},
  bool skips_unknown_fields = false);

} // namespace troupe::actors
