/// Turns the header fields of an HTTP/2 request into a `request_head`: `add` each, then `parse`.
/// The fields pass through the HTTP/1.1 parser, so both versions have the same checks and limits,
/// and a proxy can copy the lines. Source: RFC 9113, sections 8.2 and 8.3.
#pragma once

#include "router/http/head.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::router {

class http2_head {
public:
  /// Stores a field, unless it is beyond `limits`. An invalid field makes `parse` reject the head.
  void add(std::string_view name, std::string_view value, const head_limits& limits);

  /// Adds the trailer's size to `bytes()`, and discards the trailer.
  void add_trailer(std::string_view name, std::string_view value);

  /// For the log: "GET /path HTTP/2.0", as far as these parts have arrived.
  [[nodiscard]] std::string first_line() const;
  [[nodiscard]] bool is_head() const { return method_ == "HEAD"; }
  [[nodiscard]] bool is_grpc() const { return is_grpc_; }

  /// The size of all fields, also of dropped ones.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  /// Writes the head as HTTP/1.1 to `text`, and parses it. `result` points into `text`. Never
  /// partial. `has_body`: the stream goes on after the headers. A body without a length is chunked.
  [[nodiscard]] head_result parse(
    bool has_body, const head_limits& limits, std::string& text,
    request_head& result) const;

private:
  std::string method_;
  std::string target_;
  std::string host_;
  std::string cookies_;
  std::string lines_;
  std::size_t bytes_ = 0;
  std::size_t target_bytes_ = 0; // Also of what is dropped.
  std::string_view flaw_;        // A constant text.
  bool is_grpc_ = false;
};

} // namespace troupe::router
