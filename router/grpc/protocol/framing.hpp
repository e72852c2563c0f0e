/// Writes and reads the messages in the body of a gRPC call: `[u8 flags][u32 length BE][payload]`.
/// Source: gRPC over HTTP2, "Length-Prefixed-Message". Connect's streams have the same form.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

inline constexpr auto prefix_bytes = std::size_t{5};
inline constexpr auto compressed_flag = std::uint8_t{1};

void append_grpc_message(
  std::string_view payload, std::string& result, std::uint8_t flags = 0);

/// Whether `body` has exactly the size that its first prefix announces.
[[nodiscard]] bool is_one_grpc_message(std::string_view body);

/// Extracts and decompresses the messages of a body that arrives in pieces. Buffers at most one.
class message_reader {
public:
  /// @param bytes_max The largest message, before and after decompression.
  /// @param has_encoding The head names gzip or deflate.
  message_reader(std::size_t bytes_max, bool has_encoding)
      : bytes_max_{bytes_max}, has_encoding_{has_encoding} {}

  /// Removes the next message from `input`. Returns none if it has used all input and needs
  /// more. Fails with ec::too_large or ec::malformed; do not call it again then.
  [[nodiscard]] expected<std::optional<std::string>> next(std::string_view& input);

  /// The bytes of an incomplete message. The body must not end while there are some.
  [[nodiscard]] std::size_t held_bytes() const {
    return prefix_.size() + payload_.size();
  }

private:
  std::size_t bytes_max_;
  bool has_encoding_;
  std::string prefix_;
  std::string payload_;
};

} // namespace troupe::router::grpc
