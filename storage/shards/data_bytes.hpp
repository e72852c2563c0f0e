/// A fixed-layout (*flat*) encoding of the client commands that a node forwards to a shard on
/// another node, and of the answers. It is much cheaper than the Protobuf of `data_wire.hpp`, and
/// uses the same message names. docs/internals/formats/shard.md describes it.
#pragma once

#include "storage/model/data.hpp"

#include <chrono>
#include <span>
#include <string>
#include <string_view>

namespace troupe::storage {

/// The largest staleness that a follower read may allow. More is refused, to avoid overflows.
inline constexpr auto lag_max_limit = duration{std::chrono::hours{24 * 365}};

/// Whether `bytes` are flat rather than Protobuf, which never begins with a zero.
[[nodiscard]] inline bool is_flat(std::string_view bytes) {
  return bytes.starts_with('\0');
}

/// Whether `encode_flat` supports the requests: each must be a read or write of a `command`.
[[nodiscard]] bool have_flat_form(std::span<const data_request> requests);

/// @pre `have_flat_form(x.requests)`.
[[nodiscard]] std::string encode_flat(const remote_requests& x);
[[nodiscard]] std::string encode_flat(const remote_answers& x);

/// Parse the output of `encode_flat`. Both fail with `ec::malformed`.
[[nodiscard]] expected<remote_requests> decode_flat_requests(std::string_view bytes);
[[nodiscard]] expected<remote_answers> decode_flat_answers(std::string_view bytes);

} // namespace troupe::storage
