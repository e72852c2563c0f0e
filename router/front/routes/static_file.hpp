/// Decides how the load balancer answers a conditional or range request for a static file.
/// Source: RFC 9110, sections 13 and 14. Several ranges at once get the whole file, as it allows.
#pragma once

#include "actors/base/time.hpp"
#include "router/http/date.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::front {

struct byte_range {
  std::uint64_t first = 0;
  std::uint64_t bytes = 0;
};

/// Reads "bytes=0-99", "bytes=100-" or "bytes=-100". Returns nothing if the whole file is to
/// be sent, and a range of 0 bytes if there is nothing to send.
[[nodiscard]] std::optional<byte_range>
range_in(std::string_view text, std::uint64_t size);

/// The value of Content-Range.
[[nodiscard]] std::string content_range(const byte_range& x, std::uint64_t size);

enum class tag_comparison : std::uint8_t { strong, weak };

/// Whether a list of ETags is `*` or has the strong ETag `tag`. A tag can contain commas.
[[nodiscard]] bool
lists_tag(std::string_view list, std::string_view tag, tag_comparison how);

/// A copy of a request's conditional and range headers, which can outlive the request.
struct file_request {
  file_request() = default;
  explicit file_request(const request_head& x);

  bool is_head = false;
  std::string known_tags;  ///< If-None-Match
  std::string known_date;  ///< If-Modified-Since
  std::string condition;   ///< If-Range
  std::string range;       ///< Range
  std::string needed_tags; ///< If-Match
  std::string needed_date; ///< If-Unmodified-Since
};

struct file_info {
  std::string_view path;
  std::uint64_t bytes = 0;
  wall_point changed{};    ///< The modification time.
  std::string_view type{}; ///< Empty: `type_of_file(path)`.
};

struct file_answer {
  unsigned status = 200;
  std::uint64_t first = 0; ///< The offset of the bytes to send.
  std::uint64_t bytes = 0; ///< How many bytes to send. 0 for HEAD.
  std::string fields;      ///< All header lines of the response, each with CRLF.
};

/// Chooses the status, the headers and the byte range of the response. Does no I/O.
[[nodiscard]] file_answer answer_with_file(const file_request& x, const file_info& file);

/// "text/html" for "index.html", in any letter case. Knows all endings that nginx knows.
[[nodiscard]] std::string_view type_of_file(std::string_view path);

/// The endings that `type_of_file` knows, each with its type.
[[nodiscard]] std::span<const std::pair<std::string_view, std::string_view>>
usual_file_types();

} // namespace troupe::router::front
