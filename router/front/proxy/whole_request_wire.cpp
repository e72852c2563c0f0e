#include "router/front/proxy/whole_request_wire.hpp"

#include "actors/base/text.hpp"
#include "router/front/proxy/whole_request.pb.h"
#include "router/front/routes/forwarding.hpp"
#include "router/http/characters.hpp"
#include "router/http/cookies.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace troupe::router::front {

namespace {

constexpr auto response_fields_bytes_max = std::size_t{32} << 10;

void add_cookies(std::string_view field, whole_request::Request& to) {
  for (const auto& pair : split(field, ';')) {
    const auto equals = pair.find('=');
    if (equals == std::string::npos)
      continue;
    const auto start = pair.find_first_not_of(" \t");
    auto name = pair.substr(start, equals - start);
    if (!is_token(name) || name == login_cookie)
      continue;
    auto& cookie = *to.add_cookies();
    cookie.set_name(std::move(name));
    cookie.set_value(pair.substr(equals + 1));
  }
}

/// The front writes these itself. A second one could make a client misread where the response
/// ends. Source: RFC 9110, section 7.6.1.
bool is_written_by_front(std::string_view name) {
  constexpr auto all = std::to_array<std::string_view>(
    {"connection", "content-length", "date", "keep-alive", "proxy-connection", "te",
     "trailer", "transfer-encoding", "upgrade"});
  return std::ranges::any_of(
    all, [name](std::string_view x) { return equals_ignoring_case(name, x); });
}

} // namespace

void correct_origin(http_fields& fields, std::string_view host, bool is_from_proxy) {
  std::erase_if(fields, [&](const auto& x) {
    return equals_ignoring_case(x.first, "host")
           || (tells_origin(x.first) && !(is_from_proxy && is_set_by_proxies(x.first)));
  });
  fields.emplace_back("host", host);
}

std::string whole_request_to_wire(const http_request& x, bool is_encrypted) {
  auto result = whole_request::Request{};
  result.set_method(x.method == "HEAD" ? "GET" : x.method);
  result.set_path(x.path);
  result.set_query(x.query);
  for (const auto& [name, value] : x.fields) {
    if (equals_ignoring_case(name, "cookie")) {
      add_cookies(value, result);
      continue;
    }
    auto& field = *result.add_fields();
    field.set_name(lower_case(name));
    field.set_value(value);
  }
  result.set_body(x.body);
  result.set_encrypted(is_encrypted);
  return result.SerializeAsString();
}

expected<http_response> whole_response_from_wire(const std::string& bytes) {
  auto x = whole_request::Response{};
  if (!x.ParseFromString(bytes) || x.status() < 200 || x.status() > 599)
    return fail(
      ec::malformed,
      "the method must return a troupe.http.Response with a status from 200 to 599");
  auto result = http_response{
    x.status(),
    x.content_type().empty() ? "application/octet-stream" : x.content_type(),
    std::move(*x.mutable_body()),
    {}};
  auto is_valid = is_text(result.content_type);
  auto size = result.content_type.size();
  for (const auto& field : x.fields()) {
    is_valid = is_valid && is_token(field.name()) && is_text(field.value());
    size += field.name().size() + field.value().size() + 4;
    if (equals_ignoring_case(field.name(), "content-type"))
      result.content_type = field.value();
    else if (!is_written_by_front(field.name()))
      result.fields.emplace_back(field.name(), field.value());
  }
  if (!is_valid)
    return fail(
      ec::malformed,
      "the method has returned a field with a wrong name or a control character");
  if (size > response_fields_bytes_max)
    return fail(ec::malformed, "the method has returned more than 32 KiB of fields");
  if (result.status == 204 || result.status == 205 || result.status == 304)
    result.body.clear();
  return result;
}

} // namespace troupe::router::front
