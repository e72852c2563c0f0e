/// Rewrites the headers of a response as its route in the load balancer says, and decides about
/// compression. A `fields` string holds HTTP headers, each as "Name: value" and CRLF.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/routes/request_info.hpp"
#include "router/front/routes/route.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// Whether `edit_response` can change anything.
[[nodiscard]] bool edits_responses(const front::route& route);

struct response_origin {
  unsigned status = 0;
  bool is_from_server = false; ///< From a backend: rewrite its redirects and cookies.
  wall_point now{};
};

/// Returns `fields` after the route's edits, such as added headers, expiry and charset.
[[nodiscard]] std::string edit_response(
  const front::route& route, const request_info& x, const response_origin& origin,
  std::string_view fields);

/// Returns `fields` with `others`, which replace those of the same name, except cookies.
[[nodiscard]] std::string with_fields(std::string_view fields, std::string_view others);

/// The fields of a response with X-Accel-Redirect that its replacement keeps.
[[nodiscard]] std::string fields_for_accel(const response_head& x);

/// Whether a server sends this field only for the load balancer: X-Accel-Buffering and its like.
[[nodiscard]] bool is_accel_field(std::string_view name);
[[nodiscard]] std::string without_accel_fields(std::string_view fields);

/// What a response's headers say about its body. Decides about compression and buffering.
struct body_info {
  explicit body_info(std::string_view fields);

  std::string_view type;              ///< The Content-Type without parameters.
  std::optional<std::uint64_t> bytes; ///< The Content-Length.
  bool must_stay = false; ///< It is encoded already, or must not be transformed.
  bool is_stream = false; ///< Each part must reach the client at once.
};

/// Whether the response should be compressed for a client that accepts gzip.
[[nodiscard]] bool
is_compressible(const front::route& route, unsigned status, const body_info& x);

/// Whether Accept-Encoding names `coding`, with a weight above 0.
[[nodiscard]] bool accepts_coding(const request_head& x, std::string_view coding);

/// Returns the fields of a compressible response: with Vary, and if `is_compressed`, with
/// those of the compressed body, except its length.
[[nodiscard]] std::string
compressible_fields(std::string_view fields, bool is_compressed);

/// Returns the fields of a 304. If the client names the tag that compression has made weak, they
/// are those of the compressed response: RFC 9110, section 15.4.5.
[[nodiscard]] std::string
not_modified_fields(const request_head& x, std::string_view fields);

} // namespace troupe::router::front
