#include "router/front/limits/key_io.hpp"

#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"
#include "router/http/characters.hpp"
#include "router/http/networks_io.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace troupe::router::front {

namespace {

/// Collects the values that a request has for one name.
class sole_value {
public:
  void add(std::string x) {
    if (!value_)
      value_ = std::move(x);
    else if (*value_ != x)
      is_ambiguous_ = true;
  }

  /// Empty if there is none. Nothing if they differ.
  [[nodiscard]] std::optional<std::string> get() const {
    return is_ambiguous_ ? std::nullopt : std::optional{value_.value_or("")};
  }

private:
  std::optional<std::string> value_;
  bool is_ambiguous_ = false;
};

std::string form_decoded(std::string_view text) {
  auto result = std::string{text};
  std::ranges::replace(result, '+', ' ');
  return percent_decoded(result);
}

std::optional<std::string> sole_field(const request_head& x, std::string_view name) {
  auto result = sole_value{};
  for (const auto& field : x.fields)
    if (equals_ignoring_case(field.name, name))
      result.add(std::string{field.value});
  return result.get();
}

std::optional<std::string> sole_cookie(const request_head& x, std::string_view wanted) {
  auto result = sole_value{};
  for (auto value : cookie_values(x, wanted)) {
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
      value = value.substr(1, value.size() - 2);
    result.add(percent_decoded(value));
  }
  return result.get();
}

std::optional<std::string>
sole_argument(std::string_view query, const std::string& wanted) {
  auto result = sole_value{};
  while (!query.empty()) {
    auto item = take_item(query, '&');
    if (form_decoded(take_item(item, '=')) == wanted)
      result.add(form_decoded(item));
  }
  return result.get();
}

std::optional<std::string> counted_value(const request_key& key, const request_info& x) {
  switch (key.which) {
    case request_key::part::address:
      break;
    case request_key::part::url:
      return x.bare + "?" + form_decoded(x.query.value_or(""));
    case request_key::part::host:
      return x.host();
    case request_key::part::header:
      return sole_field(*x.head, key.name);
    case request_key::part::cookie:
      return sole_cookie(*x.head, key.name);
    case request_key::part::argument:
      return sole_argument(x.query.value_or(""), form_decoded(key.name));
  }
  return std::nullopt;
}

} // namespace

std::optional<std::string> counted_as(const limit_rule& rule, const request_info& x) {
  if (!rule.key)
    return "";
  const auto value = rule.composed_key
                       ? rule.composed_key->text.expand(x, template_place::plain)
                       : counted_value(*rule.key, x);
  if (value && value->empty() && !rule.counts_empty)
    return std::nullopt;
  // The first letter keeps a client from using up the limit of an address with its cookie.
  return value && !value->empty() ? "v" + *value
                                  : "a" + network_of(std::string{x.client});
}

} // namespace troupe::router::front
