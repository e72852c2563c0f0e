/// Parses the head of an HTTP/1.1 message: its first line and its fields.
///
/// Strict. If a proxy and a server disagree about where a message ends, an attacker can
/// hide a request in the body of another one. So everything is rejected that some parser
/// could read in another way: both or repeated lengths, blanks before a colon, folded
/// lines, control characters, and in requests line feeds without a carriage return.
///
/// Results are views into the input, so that a proxy can copy whole runs of fields.
/// Source: RFC 9112; RFC 9110, sections 5 and 7.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// The header fields that the HTTP server and proxy interpret themselves.
enum class field_id : std::uint8_t {
  other,
  connection,
  content_length,
  expect,
  host,
  keep_alive,
  proxy_connection,
  te,
  traceparent,
  tracestate,
  trailer,
  transfer_encoding,
  upgrade,
  x_forwarded_for,
  x_forwarded_host,
  x_forwarded_proto,
  x_real_ip,
};

struct http_field {
  field_id id{};
  std::string_view name;
  std::string_view value; ///< Without the blanks around it.
  std::string_view line;  ///< The whole line. It always ends with CRLF.
};

/// What marks the end of a message's body.
enum class body_kind : std::uint8_t { none, length, chunked, until_close };

struct http_head {
  std::vector<http_field> fields;
  std::size_t bytes = 0; ///< Length of the head, with the empty line after it.
  body_kind body{};
  std::uint64_t body_bytes = 0; ///< For `body_kind::length`.
  bool is_1_0 = false;
  bool keep_alive = false;       ///< The sender allows another message after this one.
  std::string_view upgrade;      ///< The protocol to change to, or empty.
  bool connection_names = false; ///< Connection lists further hop-by-hop fields.

  /// Usually null. Owns the text of views that had to be normalized: the fields of a response with
  /// bare line feeds, or the target of `http://host?query`.
  std::shared_ptr<const std::string> rewritten;

  /// Returns the value of the first such field, or an empty view. Ignores letter case.
  /// @pre `lower_case` is in lower case.
  [[nodiscard]] std::string_view find(std::string_view lower_case) const;
};

struct request_head : http_head {
  std::string_view method;
  std::string_view target; ///< Path and query. Or `*`, for OPTIONS.
  std::string_view host;   ///< With the port, if the client has sent one.
  bool expects_continue = false;
  bool is_http2 = false;

  [[nodiscard]] std::string_view path() const {
    return target.substr(0, target.find('?'));
  }
};

struct response_head : http_head {
  unsigned status = 0;
  std::string_view reason;
};

struct head_limits {
  std::size_t bytes_max = std::size_t{16} << 10;
  std::size_t fields_max = 250;
  /// A request line that is longer than this, or than `bytes_max`, gets 414.
  std::size_t first_line_bytes_max = std::numeric_limits<std::size_t>::max();
};

struct head_result {
  enum class state : std::uint8_t { partial, complete, rejected };
  state is = state::partial; ///< Partial: parse again when more input has arrived.
  unsigned status = 0;       ///< If rejected: what to answer to a client.
  std::string_view reason;   ///< If rejected.
};

/// Parses the head at the start of `input`. The result is valid for as long as the input
/// is. Rejects a wrong message as soon as the wrong line is complete. Empty lines before the
/// request count towards `bytes`.
[[nodiscard]] head_result
parse_request(std::string_view input, const head_limits& limits, request_head& result);

/// Parses a response's head. `method` is that of its request: the response to HEAD has no
/// body. Lines may end with a line feed alone.
[[nodiscard]] head_result parse_response(
  std::string_view input, const head_limits& limits, std::string_view method,
  response_head& result);

/// Removes the line breaks at the start. Some clients send one after a body.
[[nodiscard]] std::string_view without_empty_lines(std::string_view input);

/// Returns whether a comma-separated list contains `lower_case`. Ignores letter case.
[[nodiscard]] bool list_contains(std::string_view list, std::string_view lower_case);

} // namespace troupe::router
