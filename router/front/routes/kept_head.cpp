#include "router/front/routes/kept_head.hpp"

#include "actors/base/text.hpp"

#include <string_view>

namespace troupe::router::front {

kept_head::kept_head(const request_head& x) : head_{x} {
  auto size = x.method.size() + x.target.size() + x.host.size() + x.upgrade.size();
  for (const auto& field : x.fields)
    size += field.name.size() + field.value.size() + 4;
  text_.reserve(size); // So the text never moves.
  const auto keep = [this](std::string_view part) {
    text_ += part;
    return std::string_view{text_}.substr(text_.size() - part.size());
  };
  for (auto* part : {&head_.method, &head_.target, &head_.host, &head_.upgrade})
    *part = keep(*part);
  for (auto& field : head_.fields) {
    const auto begin = text_.size();
    field.name = keep(field.name);
    text_ += ": ";
    field.value = keep(field.value);
    text_ += "\r\n";
    field.line = std::string_view{text_}.substr(begin);
  }
}

void kept_head::body_has(std::uint64_t bytes) {
  head_.body = body_kind::length;
  head_.body_bytes = bytes;
}

void kept_head::drop_body() {
  if (head_.method != "HEAD")
    head_.method = "GET";
  head_.body = body_kind::none;
  head_.body_bytes = 0;
  head_.upgrade = {};
  std::erase_if(
    head_.fields, [](const http_field& x) { return x.id == field_id::content_length; });
}

void kept_head::drop_conditions() {
  std::erase_if(head_.fields, [](const http_field& x) {
    return equals_ignoring_case(x.name, "range")
           || equals_ignoring_case(x.name.substr(0, 3), "if-");
  });
}

} // namespace troupe::router::front
