/// Parses Redis replies (RESP2) for callers in this process. The inverse of `reply.hpp`.
#pragma once

#include <cstddef>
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

// -- splitting replies of RESP2 and RESP3, without copies

/// The size of the reply at the beginning of `bytes`; 0 if there is no whole one.
[[nodiscard]] std::size_t size_of_first_reply(std::string_view bytes);

/// Returns the replies in an array. None if `reply` is anything else.
[[nodiscard]] std::optional<std::vector<std::string_view>>
elements_of_reply(std::string_view reply);

} // namespace troupe::router::redis
