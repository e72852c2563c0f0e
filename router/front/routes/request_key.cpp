#include "router/front/routes/request_key.hpp"

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"
#include "router/http/cookies.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::router::front {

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

} // namespace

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
  auto name = text;
  const auto found = std::ranges::find(
    parts_by_name, take_item(name, ' '), &std::pair<std::string_view, part>::first);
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

} // namespace troupe::router::front
