/// Encodes batches of service calls or results for a *link* (connection between nodes): a fixed
/// header for each, and the names of services, methods and callers once per batch. A batch is
/// self-contained, so it can wait while a link reconnects. Format: docs/internals/formats/link.md.
#pragma once

#include "router/calls/call.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::router {

/// A batch has at most this many calls or results.
inline constexpr std::size_t batch_count_max = 128;

/// Limits the sum of `batched_bytes`, unless a batch has only one element. It is half of the
/// smallest `link.frame_bytes_max`, so only a single call can be too large for a link.
inline constexpr std::size_t batch_bytes_max = std::size_t{32} << 10;

/// Returns an upper bound of the bytes that `x` adds to an encoded batch.
[[nodiscard]] std::size_t batched_bytes(const invocation& x);
[[nodiscard]] std::size_t batched_bytes(const invocation_result& x);

/// @pre `x` is within the limits above.
[[nodiscard]] std::string encode(const call_batch& x);
[[nodiscard]] std::string encode(const result_batch& x);

/// Each fails with ec::malformed on anything that `encode` cannot have written.
[[nodiscard]] expected<call_batch> decode_call_batch(std::string_view bytes);
[[nodiscard]] expected<result_batch> decode_result_batch(std::string_view bytes);

} // namespace troupe::router
