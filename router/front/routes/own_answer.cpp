#include "router/front/routes/own_answer.hpp"

#include "actors/base/text.hpp"
#include "router/http/response.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

std::string own_answer::fields() const {
  auto result = std::string{};
  if (has_body()) {
    append_field("Content-Type", type, result);
    append_field("Content-Length", body.size(), result);
  }
  return result;
}

own_answer plain_answer(unsigned status) {
  return {
    status, "text/plain",
    status < 300 ? std::string{} : fmt::format("{} {}\n", status, reason_of(status))};
}

own_answer html_answer(unsigned status, std::string html) {
  return {status, "text/html; charset=utf-8", std::move(html)};
}

own_answer fixed_answer(const front::route& route, const request_info& x) {
  const auto type = lower_case(route.content_type);
  const auto has = [&](std::string_view word) { return has_substring(type, word); };
  auto place
    = has("json") || has("javascript") ? template_place::json : template_place::plain;
  if (has("html") || has("xml"))
    place = template_place::html;
  return {route.status, route.content_type, route.text->expand(x, place)};
}

} // namespace troupe::router::front
