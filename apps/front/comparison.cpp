#include "apps/front/comparison.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/values.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace troupe::apps::front {

namespace nginx = router::front::nginx;

namespace {

/// The byte that the two hexadecimal digits at the start of `text` stand for.
std::optional<char> byte_in_hex(std::string_view text) {
  const auto byte = from_hex(text.substr(0, 2));
  return byte && !byte->empty() ? std::optional{byte->front()} : std::nullopt;
}

/// Takes the next text in quotes. nginx writes \x22 for a quote in it, and Apache \".
std::optional<std::string> take_quoted(std::string_view& line) {
  const auto begin = line.find(" \"");
  if (begin == line.npos)
    return std::nullopt;
  auto result = std::string{};
  for (auto i = begin + 2; i < line.size(); ++i) {
    const auto rest = line.substr(i);
    if (rest[0] == '"') {
      line = rest.substr(1);
      return result;
    }
    if (
      const auto x
      = rest.starts_with("\\x") ? byte_in_hex(rest.substr(2)) : std::nullopt) {
      result += *x;
      i += 3;
    } else
      result
        += rest.starts_with("\\\"") || rest.starts_with("\\\\") ? line[++i] : rest[0];
  }
  return std::nullopt;
}

bool has_control(std::string_view text) {
  return std::ranges::any_of(
    text, [](char x) { return static_cast<unsigned char>(x) < ' ' || x == '\x7f'; });
}

std::string without_needless_encoding(std::string_view url) {
  auto result = std::string{};
  for (std::size_t i = 0; i < url.size(); ++i) {
    const auto x = url[i] == '%' ? byte_in_hex(url.substr(i + 1)) : std::nullopt;
    if (!x)
      result += url[i];
    else if (std::string_view{"%/?#&=+;"}.find(*x) != std::string_view::npos)
      result += upper_case(url.substr(i, 3));
    else
      result += *x;
    i += x ? 2 : 0;
  }
  return result;
}

/// The values by name, without what differs between any two responses.
std::map<std::string, std::string> comparable_fields(
  const logged_request& request, const seen_response& x, const comparison_rules& rules) {
  auto lists = std::map<std::string, std::multiset<std::string>>{};
  for (auto [name, value] : x.fields) {
    if (
      rules.ignored_fields.contains(name)
      || nginx::is_among(
        name, "age cache-status date server etag connection keep-alive transfer-encoding")
      || (x.status >= 300 && nginx::is_among(name, "content-type content-length"))
      || (x.status >= 400 && nginx::is_among(name, "accept-ranges last-modified vary")))
      continue;
    if (name == "location")
      value = resolved_location(value, rules.origin, request.target, x.port);
    else if (nginx::is_among(name, "expires retry-after"))
      value = "(a time)";
    else if (name == "set-cookie") {
      const auto end = std::min(value.find(';'), value.size());
      const auto begin = std::min(value.find('='), end);
      value.replace(begin, end - begin, "=(a value)");
      if (const auto at = lower_case(value).find("expires="); at != value.npos)
        value.replace(at, value.find(';', at) - at, "Expires=(a time)");
    }
    lists[name].insert(value);
  }
  auto result = std::map<std::string, std::string>{};
  for (const auto& [name, values] : lists)
    result[name] = fmt::format("\"{}\"", fmt::join(values, "\", \""));
  return result;
}

std::string outcome_of(const seen_response& x) {
  return x.failure.empty() ? std::to_string(x.status) : "no response (" + x.failure + ")";
}

} // namespace

std::optional<logged_request> request_in_line(std::string_view line) {
  const auto first = take_quoted(line).value_or("");
  const auto begin = first.find(" /");
  const auto end = first.rfind(" HTTP/");
  if (begin == first.npos || end == first.npos || end <= begin || has_control(first))
    return std::nullopt;
  auto result
    = logged_request{first.substr(0, begin), first.substr(begin + 1, end - begin - 1)};
  if (result.target.find(' ') != std::string::npos)
    return std::nullopt;
  for (auto* field : {&result.referer, &result.agent})
    if (const auto text = take_quoted(line); text && *text != "-" && !has_control(*text))
      *field = *text;
  return result;
}

std::string resolved_location(
  std::string_view location, const std::string& origin, const std::string& target,
  std::uint16_t own_port) {
  auto url = std::string{location};
  const auto path = target.substr(0, target.find('?'));
  const auto path_size = std::min(url.find_first_of("?#"), url.size());
  if (url.starts_with("//"))
    url.insert(0, origin.substr(0, origin.find("//")));
  else if (url.starts_with('/'))
    url.insert(0, origin);
  else if (path_size == 0)
    url.insert(0, origin + (url.starts_with('?') ? path : target));
  else if (url.find(':') >= url.find_first_of("/?#")) {
    const auto whole = path.substr(0, path.rfind('/') + 1) + url.substr(0, path_size);
    url.replace(0, path_size, origin + nginx::path_in("", whole));
  }
  if (const auto mark = url.find("://"); mark != std::string::npos) {
    const auto end = std::min(url.find_first_of("/?#", mark + 3), url.size());
    auto start = lower_case(url.substr(0, end));
    const auto is_own = start.substr(0, mark) == origin.substr(0, origin.find(':'));
    for (const auto& port :
         {std::string{start.starts_with("https") ? ":443" : ":80"},
          is_own ? fmt::format(":{}", own_port) : ":"})
      start.resize(start.size() - (start.ends_with(port) ? port.size() : 0));
    url.replace(0, end, start);
  }
  return without_needless_encoding(url);
}

std::vector<std::string> differences_of(
  const logged_request& request, const seen_response& nginx, const seen_response& ours,
  const comparison_rules& rules) {
  const auto line =
    [](std::string_view what, const std::string& a, const std::string& b) {
      return nginx::printable(fmt::format(
        "{}: nginx {}, troupe {}", what, a.empty() ? "none" : a, b.empty() ? "none" : b));
    };
  if (outcome_of(nginx) != outcome_of(ours))
    return {line("status", outcome_of(nginx), outcome_of(ours))};
  auto result = std::vector<std::string>{};
  auto theirs = comparable_fields(request, nginx, rules);
  auto own = comparable_fields(request, ours, rules);
  for (const auto& field : own)
    if (field.first != "retry-after") // The limits of nginx send none.
      theirs.try_emplace(field.first);
  for (const auto& [name, value] : theirs)
    if (value != own[name])
      result.push_back(line(name, value, own[name]));
  const auto body = [](const seen_response& x) {
    return fmt::format("{} bytes with hash {:08x}", x.body_bytes, x.body_hash >> 32);
  };
  if (
    rules.compares_bodies && ours.status < 300
    && (nginx.body_bytes != ours.body_bytes || nginx.body_hash != ours.body_hash))
    result.push_back(line("body", body(nginx), body(ours)));
  return result;
}

} // namespace troupe::apps::front
