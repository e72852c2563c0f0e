/// gRPC statuses, and their conversion to and from troupe's errors (see docs/services/grpc.md).
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// gRPC's standard status codes, with their numbers on the wire.
enum class grpc_code : std::uint8_t {
  ok,
  cancelled,
  unknown,
  invalid_argument,
  deadline_exceeded,
  not_found,
  already_exists,
  permission_denied,
  resource_exhausted,
  failed_precondition,
  aborted,
  out_of_range,
  unimplemented,
  internal,
  unavailable,
  data_loss,
  unauthenticated,
};

/// Returns Connect's name of the code, such as "not_found".
[[nodiscard]] std::string_view to_string(grpc_code x);

/// Reads the field `grpc-status`. What is no code counts as `unknown`.
[[nodiscard]] grpc_code parse_grpc_code(std::string_view digits);

/// Maps a response without `grpc-status`. Source: gRPC, "HTTP to gRPC Status Code Mapping".
[[nodiscard]] grpc_code code_of_http(unsigned status);

struct status {
  grpc_code code = grpc_code::ok;
  std::string message{}; ///< UTF-8
  /// The trailer `troupe-code`: the app's error code, or the name of troupe's `ec`. May be empty.
  std::string troupe_code{};

  friend bool operator==(const status&, const status&) = default;
};

/// Converts an error to a status. Unlike `ending_of`, ignores a server's status in its metadata.
[[nodiscard]] status grpc_status_of(const error& why);

/// Converts a server's status to an error; none for `ok`. The code never means "not executed":
/// `unavailable` becomes ec::link_lost. Codes that troupe lacks become ec::app_failed.
[[nodiscard]] error error_of(const status& x);

/// Encodes a text for the field `grpc-message`.
[[nodiscard]] std::string encode_grpc_text(std::string_view text);

/// Decodes `grpc-message`. Never fails: bytes that are not UTF-8 become `?`.
[[nodiscard]] std::string decode_grpc_text(std::string_view field);

} // namespace troupe::router::grpc
