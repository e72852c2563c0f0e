#include "router/front/routes/request_key.hpp"

#include "actors/base/letter_case.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::router {

namespace {

using part = request_key::part;

constexpr auto parts_by_name = std::to_array<std::pair<std::string_view, part>>({
  {"address", part::address},
  {"url", part::url},
  {"host", part::host},
  {"header", part::header},
  {"cookie", part::cookie},
  {"argument", part::argument},
});

bool has_name(part x) {
  return x == part::header || x == part::cookie || x == part::argument;
}

/// Returns the value of `name` in "a=1; b=2", or in "a=1&b=2".
std::string_view value_in(std::string_view list, std::string_view name, char separator) {
  while (!list.empty()) {
    const auto end = std::min(list.find(separator), list.size());
    auto item = list.substr(0, end);
    list.remove_prefix(std::min(end + 1, list.size()));
    item.remove_prefix(std::min(item.find_first_not_of(' '), item.size()));
    if (item.size() > name.size() && item.starts_with(name) && item[name.size()] == '=')
      return item.substr(name.size() + 1);
  }
  return {};
}

} // namespace

std::string_view cookie_of(const request_head& x, std::string_view name) {
  for (const auto& field : x.fields)
    if (field.name.size() == 6 && equals_ignoring_case(field.name, "cookie"))
      if (const auto found = value_in(field.value, name, ';'); !found.empty())
        return found;
  return {};
}

std::string_view
value_of(const request_key& key, const request_head& x, std::string_view client) {
  switch (key.which) {
    case part::address:
      return client;
    case part::url:
      return x.target;
    case part::host:
      return x.host;
    case part::header:
      return x.find(key.name);
    case part::cookie:
      return cookie_of(x, key.name);
    case part::argument:
      return value_in(
        x.target.substr(std::min(x.path().size() + 1, x.target.size())), key.name, '&');
  }
  return {};
}

error read_value(std::string_view text, request_key& result) {
  const auto blank = std::min(text.find(' '), text.size());
  const auto name = text.substr(std::min(blank + 1, text.size()));
  const auto found = std::ranges::find(
    parts_by_name, text.substr(0, blank), &std::pair<std::string_view, part>::first);
  if (found == parts_by_name.end() || has_name(found->second) == name.empty())
    return fail(
      ec::invalid_argument, "'" + std::string{text}
                              + "' is no part of a request; use address, url, host, "
                                "header NAME, cookie NAME or argument NAME");
  result = {found->second, std::string{name}};
  if (result.which == part::header)
    result.name = lower_case(name);
  return {};
}

std::string print_value(const request_key& x) {
  const auto found = std::ranges::find(
    parts_by_name, x.which, &std::pair<std::string_view, part>::second);
  return std::string{found->first} + (x.name.empty() ? "" : " " + x.name);
}

} // namespace troupe::router
