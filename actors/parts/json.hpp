/// Writes compact JSON, from Protobuf messages or from values:
///
///     json_object({{"node", name}, {"id", 7}, {"peers", raw_json{json_array(peers)}}})
#pragma once

#include "actors/base/text.hpp"

#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace google::protobuf { // NOLINT(modernize-concat-nested-namespaces)
class Message;
} // namespace google::protobuf

namespace troupe::parts {

/// Converts `x` to JSON. Each field has its name in the .proto file; numbers are JSON
/// numbers; absent optional fields are null.
[[nodiscard]] std::string to_json(const google::protobuf::Message& x);

/// Converts a repeated field to a JSON array.
template <class Messages>
[[nodiscard]] std::string to_json_array(const Messages& xs) {
  return "[" + join(xs, ",", [](const auto& x) { return to_json(x); }) + "]";
}

/// Converts text to a JSON string, including the quotes.
[[nodiscard]] std::string json_text(std::string_view x);

[[nodiscard]] bool is_json(std::string_view text);

/// Formats `text`, which must be JSON, on several indented lines.
[[nodiscard]] std::string indented_json(std::string_view text);

/// A text that is JSON already, and so is not quoted.
struct raw_json {
  std::string text;
};

/// A string, integer, boolean or `raw_json`, converted to JSON.
struct json_value {
  json_value(const std::convertible_to<std::string_view> auto& x) : text{json_text(x)} {}
  json_value(raw_json x) : text{std::move(x.text)} {}
  template <std::integral T>
  json_value(T x)
      : text{std::same_as<T, bool> ? (x ? "true" : "false") : std::to_string(x)} {}

  std::string text;
};

[[nodiscard]] std::string
json_object(std::initializer_list<std::pair<std::string_view, json_value>> members);

template <class Values>
[[nodiscard]] std::string json_array(const Values& xs) {
  return "[" + join(xs, ",", [](const json_value& x) { return x.text; }) + "]";
}

} // namespace troupe::parts
