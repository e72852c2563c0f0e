/// Parses RESP2 replies for callers in this process. The inverse of `reply.hpp`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::router::redis {

/// An error reply. The first word is its code.
struct resp_error {
  std::string text;

  friend bool operator==(const resp_error&, const resp_error&) = default;
};

/// Any reply except an array: nil, a simple or bulk string, an integer or an error.
using resp_scalar = std::variant<std::monostate, std::string, std::int64_t, resp_error>;

using resp_array = std::vector<resp_scalar>;

/// A reply to a data command. Arrays in it are never nested.
using resp_value = std::variant<resp_scalar, resp_array>;

/// Parses `bytes` as exactly one reply. Returns none if they are anything else.
[[nodiscard]] std::optional<resp_value> read_reply(std::string_view bytes);

} // namespace troupe::router::redis
