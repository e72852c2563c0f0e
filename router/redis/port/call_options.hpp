/// Parses the options of CALL, with which a Redis client calls a service: `DEADLINE milliseconds`
/// and `ATTACH name value`.
#pragma once

#include "router/calls/call.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

struct resp_call_options {
  std::optional<duration> deadline;
  router::attachments attachments; ///< Names and values, like gRPC's metadata.
};

[[nodiscard]] bool is_call_option(std::string_view word); ///< DEADLINE or ATTACH.

/// Parses the words after CALL's JSON argument. Fails with ec::invalid_argument or ec::too_large.
[[nodiscard]] expected<resp_call_options>
parse_call_options(std::span<const std::string> words);

} // namespace troupe::router::redis
