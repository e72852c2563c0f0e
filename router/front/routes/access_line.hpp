/// Formats a line of the load balancer's access log: the format `combined` of nginx and Apache,
/// then the request's seconds, the server that answered, and the trace id (http/trace_parent.hpp).
///
///     10.0.0.7 - - [22/Dec/2026:09:30:00 +0000] "GET / HTTP/1.1" 200 5 "-" "curl" 0.002 a:80
///     4bf92f3577b34da6a3ce929d0e0e4736
#pragma once

#include "actors/base/time.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// A copy of what the log needs of a request, because the parsed headers are freed earlier.
class access_subject {
public:
  access_subject() = default;
  explicit access_subject(const request_head& head);

  /// For a request that the parser has refused. Keeps the first KiB of the line.
  explicit access_subject(std::string_view first_line);

  /// The request line. Quotes, backslashes and control characters are escaped.
  [[nodiscard]] std::string_view request() const {
    return std::string_view{text_}.substr(0, request_bytes_);
  }
  /// The Referer and the User-Agent, each in quotes and after a blank.
  [[nodiscard]] std::string_view agent() const {
    return std::string_view{text_}.substr(request_bytes_);
  }

private:
  std::string text_;
  std::size_t request_bytes_ = 0;
};

struct access_result {
  unsigned status = 0; ///< 499: the client was gone before the response.
  std::uint64_t body_bytes = 0;
  duration took{};
  std::string_view server{}; ///< Empty if none was asked.
  std::string_view trace{};  ///< Empty if the request was refused before it had one.
};

/// Formats times in UTC. Formats each second once.
class access_clock {
public:
  /// Returns "22/Dec/2026:09:30:00 +0000".
  [[nodiscard]] std::string_view text_of(wall_point x);

private:
  std::int64_t second_ = -1;
  std::string text_;
};

/// Appends one line, with its line feed. `client` is an IP address; `time` is from `access_clock`.
void append_access_line(
  std::string_view client, std::string_view time, const access_subject& subject,
  const access_result& result, std::string& log);

} // namespace troupe::router::front
