/// Filters and encodes gRPC metadata: the headers (*fields*) that an app adds to a call.
/// A request's fields travel as `invocation::metadata`. Most also become *attachments*, troupe's
/// own name-value pairs of a call. Values of `-bin` fields stay in Base64. A response's fields
/// travel as `invocation_result::metadata`: header lines, an empty line, and trailer lines
/// (router/http/response.hpp).
#pragma once

#include "actors/base/time.hpp"
#include "router/grpc/protocol/status.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

/// Whether a field belongs to HTTP, gRPC, Connect or Triple, and so ends at this hop.
/// @pre `name` is in lower case.
[[nodiscard]] bool is_transport_field(std::string_view name);

/// Whether a field can be an attachment. Attachments are stored, and follow all further calls.
/// @pre `name` is in lower case.
[[nodiscard]] bool is_attachment_field(std::string_view name);

/// Whether a field holds a troupe access key, even in the Base64 of `-bin` or of Basic auth.
[[nodiscard]] bool has_troupe_key(std::string_view name, std::string_view value);

/// Appends a field for a server, without keys of troupe. Drops what gRPC cannot carry.
/// @pre `name` is in lower case.
void append_metadata(std::string_view name, std::string_view value, std::string& result);

/// Returns the `authorization` and `cookie` headers among `lines`.
[[nodiscard]] std::string credentials_in(std::string_view lines);

/// Whether gRPC allows this field: a name of `a-z0-9_.-`, and printable ASCII.
[[nodiscard]] bool is_grpc_metadata(std::string_view name, std::string_view value);

inline constexpr auto details_field = std::string_view{"grpc-status-details-bin"};

/// Marks a node's answer to a health check, so that no node takes it for an external gRPC server.
inline constexpr auto troupe_port_line = std::string_view{"troupe-port: true\r\n"};

/// How a call has ended: the status, headers and trailers of the response, without its messages.
struct ending {
  grpc::status status{};
  std::string head{};     ///< Lines with the app's fields.
  std::string trailers{}; ///< Lines with the app's trailers, and `details_field`.

  /// Takes any field of a server's response. Drops those that must not be passed on. The caller
  /// limits their size, and notices if `grpc-status` is missing.
  void take(std::string_view name, std::string_view value, bool is_trailer);

  /// Returns the value of `invocation_result::metadata`. Empty for a success without fields.
  [[nodiscard]] std::string encode() const;

  /// Appends `trailers`, and the lines of the status. Cuts a long message.
  void append_trailers(std::string& result) const;
};

/// How a call ends for a gRPC client. The status of a server in `metadata` replaces that of `why`.
/// @param metadata The answer's metadata. If `why` is an error, its own metadata is used instead.
[[nodiscard]] ending ending_of(const error& why, std::string_view metadata = {});

/// Parses `grpc-timeout`: up to eight digits and a unit, such as `250m`.
/// None if `text` is not valid. Longer times than a year count as a year.
[[nodiscard]] std::optional<duration> parse_grpc_timeout(std::string_view text);

/// Formats `grpc-timeout`. Rounds up, so that the server does not give up before its caller.
[[nodiscard]] std::string timeout_text(duration x);

} // namespace troupe::router::grpc
