/// The flat form of forwarded commands and of answers. It costs a fraction of the nested
/// Protobuf messages of `data_wire.hpp`, and travels under the same names.
/// docs/internals/formats/shard.md describes it.
#pragma once

#include "storage/model/data.hpp"

#include <chrono>
#include <span>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Longer times are refused, so that sums with them do not overflow.
inline constexpr auto lag_max_limit = duration{std::chrono::hours{24 * 365}};

/// No Protobuf message begins with a zero.
[[nodiscard]] inline bool is_flat(std::string_view bytes) {
  return bytes.starts_with('\0');
}

/// Whether all requests are commands, which write or read.
[[nodiscard]] bool have_flat_form(std::span<const data_request> requests);

/// @pre `have_flat_form(x.requests)`.
[[nodiscard]] std::string encode_flat(const remote_requests& x);
[[nodiscard]] std::string encode_flat(const remote_answers& x);

/// Fail with `ec::malformed`.
[[nodiscard]] expected<remote_requests> decode_flat_requests(std::string_view bytes);
[[nodiscard]] expected<remote_answers> decode_flat_answers(std::string_view bytes);

} // namespace troupe::storage
