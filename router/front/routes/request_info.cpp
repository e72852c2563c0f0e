#include "router/front/routes/request_info.hpp"

#include "actors/base/encoding.hpp"
#include "router/front/routes/path.hpp"

#include <algorithm>

namespace troupe::router::front {

bool request_info::take_target(std::string_view target) {
  const auto mark = std::min(target.find('?'), target.size());
  const auto sent = target.substr(0, mark);
  auto space = std::string{};
  const auto form = normal_path(sent, space);
  if (form.text.empty())
    return false;
  path = form.text;
  bare = form.text;
  is_rewritten = is_rewritten || form.went_up;
  query.reset();
  if (mark < target.size())
    query = target.substr(mark + 1);
  return true;
}

bool request_info::has_valid_host() const {
  const auto text = head->host;
  const auto colon = text.find(':', text.starts_with('[') ? text.find(']') : 0);
  const auto port = colon == std::string_view::npos ? "" : text.substr(colon + 1);
  return text.substr(0, colon).size() <= 254 && !text.substr(0, colon).ends_with("..")
         && port.size() <= 5
         && port.find_first_not_of("0123456789") == std::string_view::npos;
}

std::string request_info::host() const {
  auto name = head->host;
  const auto port = name.rfind(':');
  if (port != std::string_view::npos && name.find(']', port) == std::string_view::npos)
    name = name.substr(0, port);
  if (name.ends_with('.'))
    name.remove_suffix(1);
  return lower_case(name);
}

std::optional<basic_login> login_of(const request_head& x) {
  constexpr auto scheme = std::string_view{"basic "};
  const auto sent = x.find("authorization");
  if (!equals_ignoring_case(sent.substr(0, scheme.size()), scheme))
    return std::nullopt;
  // Lenient servers ignore the padding, what follows it, and spare bits. A condition on {user}
  // must see the name that they see.
  auto digits
    = std::string{trimmed(sent.substr(0, sent.find('=')).substr(scheme.size()))};
  if (digits.size() % 4 == 1 || digits.find_first_of("-_") != std::string::npos)
    return std::nullopt;
  const auto size = digits.size() * 3 / 4;
  digits.resize((digits.size() + 3) / 4 * 4, 'A');
  auto text = from_any_base64(digits);
  if (text)
    text->resize(size);
  const auto colon = text ? text->find(':') : std::string::npos;
  if (colon == std::string::npos)
    return std::nullopt;
  return basic_login{text->substr(0, colon), text->substr(colon + 1)};
}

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
