#include "router/http/http2_head.hpp"

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"
#include "router/http/response.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

// What HTTP/1.1 needs around a name and its value.
constexpr auto field_overhead_bytes = std::size_t{4};

constexpr auto request_line_end = std::string_view{" HTTP/1.1\r\n"};

constexpr head_result refused_head(unsigned status, std::string_view reason) {
  return {head_result::state::rejected, status, reason};
}

} // namespace

void http2_head::add(
  std::string_view name, std::string_view value, const head_limits& limits) {
  bytes_ += name.size() + value.size() + field_overhead_bytes;
  if (name == ":path") {
    target_bytes_ = value.size();
    target_ = value.substr(0, limits.bytes_max);
  } else if (name == ":method") {
    method_ = value.substr(0, limits.bytes_max);
  } else if (bytes_ > limits.bytes_max || name == ":scheme") {
    return;
  } else if (!is_text(value)) { // The parser would read a line break as another field.
    flaw_ = "a field has a control character";
  } else if (name == ":authority" || name == "host") {
    if (host_.empty())
      host_ = value;
    else if (!equals_ignoring_case(value, lower_case(host_)))
      flaw_ = "Host differs from :authority";
  } else if (name == "cookie" && !is_grpc_) { // For gRPC, each is one value of metadata.
    cookies_.append(cookies_.empty() ? "" : "; ").append(value);
  } else if (!is_token(name)) {
    flaw_ = "a field's name is not valid";
  } else {
    if (name == "content-type")
      is_grpc_ = value.starts_with("application/grpc")
                 && !value.starts_with("application/grpc-");
    if (lines_.empty())
      lines_.reserve(240);
    append_field(name, value, lines_);
  }
}

void http2_head::add_trailer(std::string_view name, std::string_view value) {
  bytes_ += name.size() + value.size() + field_overhead_bytes;
}

std::string http2_head::first_line() const {
  auto result = method_ + " " + target_ + " HTTP/2.0";
  std::erase_if(result, [](char x) { return x == '\r' || x == '\n'; });
  return result;
}

head_result http2_head::parse(
  bool has_body, const head_limits& limits, std::string& text,
  request_head& result) const {
  const auto line_bytes = method_.size() + 1 + target_bytes_ + request_line_end.size();
  if (line_bytes > std::min(limits.bytes_max, limits.first_line_bytes_max))
    return refused_head(414, "the request line is too long");
  if (bytes_ > limits.bytes_max)
    return refused_head(431, "the head is too large");
  if (!flaw_.empty())
    return refused_head(400, flaw_);
  if (!is_token(method_))
    return refused_head(400, "the method is not valid");
  // CONNECT has no path, and an absolute target would name another host.
  if (!is_target(target_) || (!target_.starts_with('/') && target_ != "*"))
    return refused_head(400, "the target is not a path");
  text.assign(method_).append(" ").append(target_).append(request_line_end);
  // gRPC lists all addresses of a target such as ipv4:A,B.
  const auto host_bytes = is_grpc_ ? host_.find(',') : host_.size();
  append_field("host", std::string_view{host_}.substr(0, host_bytes), text);
  if (!cookies_.empty())
    append_field("cookie", cookies_, text);
  text.append(lines_).append("\r\n");
  const auto parsed = parse_request(text, limits, result);
  if (parsed.is != head_result::state::complete)
    return parsed;
  if (result.body == body_kind::chunked || !result.upgrade.empty())
    return refused_head(400, "a field is only for HTTP/1.1");
  result.is_http2 = true;
  if (has_body && result.body == body_kind::none)
    result.body = body_kind::chunked;
  return parsed;
}

} // namespace troupe::router
