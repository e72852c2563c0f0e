#include "router/front/routes/response_fields.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/room_rule.hpp"
#include "router/front/routes/static_file.hpp"
#include "router/http/characters.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <array>
#include <chrono>

namespace troupe::router::front {

namespace {

constexpr auto not_there = std::string_view::npos;

bool same_ignoring_case(std::string_view a, std::string_view b) {
  const auto lower = [](char x) { return x >= 'A' && x <= 'Z' ? x + ('a' - 'A') : x; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

bool begins_with_letters(std::string_view text, std::string_view start) {
  return same_ignoring_case(text.substr(0, start.size()), start);
}

// The statuses of nginx's add_header.
bool is_success(unsigned status) {
  constexpr auto all
    = std::to_array<unsigned>({200, 201, 204, 206, 301, 302, 303, 304, 307, 308});
  return has_element(all, status);
}

const field_template*
rule_for(const std::vector<field_template>& all, std::string_view name) {
  const auto found = std::ranges::find_if(
    all, [&](const field_template& x) { return same_ignoring_case(x.name, name); });
  return found != all.end() ? &*found : nullptr;
}

/// Maps what a server says about its own URLs to those that the client knows.
class url_mapper {
public:
  url_mapper(const front::route& route, const request_info& x)
      : route_{route}, info_{x} {}

  [[nodiscard]] std::string location(std::string_view url) const {
    if (auto mapped = by_pairs(route_.rewrite_redirects, url))
      return std::move(*mapped);
    if (!route_.rewrite_redirects.is_automatic)
      return std::string{url};
    if (url.starts_with('/') && !url.starts_with("//"))
      return public_path(url);
    const auto mark = url.find("://");
    if (mark == not_there || url.find_first_of("/?#") < mark)
      return std::string{url};
    const auto end = std::min(url.find_first_of("/?#", mark + 3), url.size());
    const auto host = url.substr(mark + 3, end - mark - 3);
    if (same_ignoring_case(host, info_.head->host))
      return std::string{url.substr(0, end)} + public_path(url.substr(end));
    const auto* changed = rule_for(route_.request_fields, "host");
    if (
      changed == nullptr
      || !same_ignoring_case(host, changed->value.expand(info_, template_place::field)))
      return std::string{url};
    return (info_.is_encrypted ? "https://" : "http://") + std::string{info_.head->host}
           + public_path(url.substr(end));
  }

  /// "5; url=/a"
  [[nodiscard]] std::string refresh(std::string_view value) const {
    const auto at = lower_case(value).find("url=");
    return at == not_there
             ? std::string{value}
             : std::string{value.substr(0, at + 4)} + location(value.substr(at + 4));
  }

  [[nodiscard]] std::string cookie(std::string_view value) const {
    if (begins_with_letters(value, "__host-")) // Browsers accept it only with Path=/.
      return std::string{value};
    auto result = std::string{take_item(value, ';')};
    while (!value.empty()) {
      const auto item = take_item(value, ';');
      const auto mark = std::min(item.find('='), item.size());
      const auto name = trimmed(item.substr(0, mark));
      const auto given = item.substr(std::min(mark + 1, item.size()));
      result += ';';
      if (mark < item.size() && same_ignoring_case(name, "path"))
        result.append(item.substr(0, mark + 1)).append(cookie_path(given));
      else if (mark < item.size() && same_ignoring_case(name, "domain"))
        result.append(item.substr(0, mark + 1)).append(cookie_domain(given));
      else
        result += item;
    }
    return result;
  }

private:
  [[nodiscard]] std::optional<std::string>
  by_pairs(const prefix_mapping& mapping, std::string_view text) const {
    for (const auto& [start, replacement] : mapping.pairs)
      if (text.starts_with(start))
        return replacement.expand(info_, template_place::url)
          .append(text.substr(start.size()));
    return std::nullopt;
  }

  [[nodiscard]] std::string public_path(std::string_view path) const {
    const auto hidden = std::string_view{route_.new_prefix};
    auto result = std::string{};
    // Tomcat names the folder /shop/ as /shop.
    const auto is_folder
      = hidden.ends_with('/') && path == hidden.substr(0, hidden.size() - 1);
    if (hidden.empty() || (!is_folder && !path.starts_with(hidden)))
      return std::string{path};
    append_encoded(route_.location, result);
    if (is_folder && result.size() > 1 && result.ends_with('/'))
      result.pop_back();
    auto rest = path.substr(std::min(hidden.size(), path.size()));
    if (result.ends_with('/') && rest.starts_with('/')) // Browsers read //a as a host.
      rest.remove_prefix(std::min(rest.find_first_not_of('/'), rest.size()));
    return result.append(rest);
  }

  [[nodiscard]] std::string cookie_path(std::string_view path) const {
    if (auto mapped = by_pairs(route_.cookie_path, path))
      return std::move(*mapped);
    return route_.cookie_path.is_automatic ? public_path(path) : std::string{path};
  }

  [[nodiscard]] std::string cookie_domain(std::string_view domain) const {
    const auto* rule
      = rule_for(route_.cookie_domain, domain.substr(domain.starts_with('.') ? 1 : 0));
    return rule != nullptr ? rule->value.expand(info_, template_place::url)
                           : std::string{domain};
  }

  const front::route& route_;
  const request_info& info_;
};

bool lacks_charset(std::string_view type) {
  const auto lower = lower_case(type);
  return lower.find("charset") == not_there
         && (lower.starts_with("text/") || lower == "application/javascript" || lower == "application/rss+xml");
}

void append_expiry(const expiry& x, wall_point now, std::string& result) {
  using namespace std::chrono;
  if (x.is == expiry::kind::now) {
    result += "Expires: Thu, 01 Jan 1970 00:00:01 GMT\r\nCache-Control: no-cache\r\n";
  } else if (x.is == expiry::kind::never) {
    result
      += "Expires: Thu, 31 Dec 2037 23:55:55 GMT\r\nCache-Control: max-age=315360000\r\n";
  } else {
    append_field("Expires", http_date(now + x.life), result);
    append_field(
      "Cache-Control", "max-age=" + std::to_string(floor<seconds>(x.life).count()),
      result);
  }
}

void append_templates(
  const std::vector<field_template>& all, const request_info& x, std::string& result) {
  for (const auto& [name, value] : all)
    if (const auto text = value.expand(x, template_place::field); !text.empty())
      append_field(name, text, result);
}

bool maps(const prefix_mapping& x, const front::route& route) {
  return !x.pairs.empty()
         || (x.is_automatic && (!route.new_prefix.empty() || rule_for(route.request_fields, "host") != nullptr));
}

bool has_type(const std::vector<std::string>& patterns, std::string_view type) {
  return std::ranges::any_of(patterns, [&](std::string_view x) {
    return x.ends_with('*') ? begins_with_letters(type, x.substr(0, x.size() - 1))
                            : same_ignoring_case(type, x);
  });
}

} // namespace

bool edits_responses(const front::route& route) {
  return !route.response_fields.empty() || !route.add_response_fields.empty()
         || !route.add_success_fields.empty() || route.expires.is != expiry::kind::off
         || !route.charset.empty() || !route.cookie_domain.empty()
         || maps(route.rewrite_redirects, route) || maps(route.cookie_path, route);
}

std::string edit_response(
  const front::route& route, const request_info& x, const response_origin& origin,
  std::string_view fields) {
  const auto mapper = url_mapper{route, x};
  const auto expires = route.expires.is != expiry::kind::off && is_success(origin.status);
  auto result = std::string{};
  auto is_of_room = false;
  result.reserve(fields.size() + 256);
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    const auto is
      = [name](std::string_view other) { return same_ignoring_case(name, other); };
    is_of_room = is_of_room || is(room_refusal_field) || is(room_admission_field);
    if (
      rule_for(route.response_fields, name) != nullptr
      || (expires && (is("expires") || is("cache-control"))))
      return;
    if (origin.is_from_server && is("location"))
      append_field(name, mapper.location(value), result);
    else if (origin.is_from_server && is("refresh"))
      append_field(name, mapper.refresh(value), result);
    else if (
      origin.is_from_server && is("set-cookie") && !value.starts_with(room_cookie_prefix))
      append_field(name, mapper.cookie(value), result);
    else if (!route.charset.empty() && is("content-type") && lacks_charset(value))
      append_field(name, std::string{value} + "; charset=" + route.charset, result);
    else
      append_field(name, value, result);
  });
  if (expires)
    append_expiry(route.expires, origin.now, result);
  append_templates(route.response_fields, x, result);
  append_templates(route.add_response_fields, x, result);
  if (is_success(origin.status))
    append_templates(route.add_success_fields, x, result);
  // A shared cache would give one visitor's ticket to others.
  return is_of_room ? with_fields(result, "Cache-Control: no-store\r\n") : result;
}

std::string with_fields(std::string_view fields, std::string_view others) {
  auto result = std::string{};
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    auto is_replaced = false;
    for_each_field(others, [&](std::string_view other, std::string_view) {
      is_replaced = is_replaced || same_ignoring_case(name, other);
    });
    if (!is_replaced || same_ignoring_case(name, "set-cookie"))
      append_field(name, value, result);
  });
  return result.append(others);
}

std::string fields_for_accel(const response_head& x) {
  auto result = std::string{};
  for (const auto& field : x.fields)
    for (const auto* name :
         {"content-type", "content-disposition", "set-cookie", "cache-control",
          "expires"})
      if (same_ignoring_case(field.name, name))
        append_field(field.name, field.value, result);
  return result;
}

bool is_accel_field(std::string_view name) {
  return begins_with_letters(name, "x-accel-");
}

std::string without_accel_fields(std::string_view fields) {
  auto result = std::string{};
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    if (!is_accel_field(name))
      append_field(name, value, result);
  });
  return result;
}

// -- compression

body_info::body_info(std::string_view fields) {
  for_each_field(fields, [this](std::string_view name, std::string_view value) {
    if (same_ignoring_case(name, "content-type")) {
      type = trimmed(value.substr(0, value.find(';')));
      is_stream = is_stream || same_ignoring_case(type, "text/event-stream");
    } else if (same_ignoring_case(name, "content-length")) {
      bytes = take_number<std::uint64_t>(value).value_or(0);
    } else if (
      same_ignoring_case(name, "content-encoding")
      || (same_ignoring_case(name, "cache-control") && list_contains(value, "no-transform"))) {
      must_stay = true;
    }
  });
}

bool is_compressible(const front::route& route, unsigned status, const body_info& x) {
  const auto bytes_min = std::max<std::uint64_t>(route.gzip_min.bytes, 1);
  return route.gzip && (status == 200 || status == 403 || status == 404) && !x.must_stay
         && !x.is_stream && x.bytes.value_or(bytes_min) >= bytes_min
         && has_type(route.gzip_types, x.type);
}

bool accepts_coding(const request_head& x, std::string_view coding) {
  for (auto rest = x.find("accept-encoding"); !rest.empty();) {
    auto item = take_item(rest, ',');
    if (!same_ignoring_case(trimmed(take_item(item, ';')), coding))
      continue;
    const auto weight = trimmed(item);
    return !begins_with_letters(weight, "q=0")
           || weight.find_first_not_of("0.", 3) != not_there;
  }
  return false;
}

std::string compressible_fields(std::string_view fields, bool is_compressed) {
  auto result = std::string{};
  result.reserve(fields.size() + 96);
  auto varies = false;
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    const auto is
      = [name](std::string_view other) { return same_ignoring_case(name, other); };
    varies = varies
             || (is("vary") && (value == "*" || list_contains(value, "accept-encoding")));
    if (is_compressed && is("etag") && !value.starts_with("W/"))
      append_field(name, "W/" + std::string{value}, result);
    else if (!is_compressed || (!is("content-length") && !is("accept-ranges")))
      append_field(name, value, result);
  });
  if (!varies)
    result += "Vary: Accept-Encoding\r\n";
  return is_compressed ? result.append("Content-Encoding: gzip\r\n") : result;
}

std::string not_modified_fields(const request_head& x, std::string_view fields) {
  auto weak = std::string{};
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    if (same_ignoring_case(name, "etag"))
      weak.assign("W/").append(value);
  });
  if (
    weak.empty() || x.find("if-none-match").find(weak) == not_there
    || !accepts_coding(x, "gzip"))
    return std::string{fields};
  return compressible_fields(with_fields(fields, "ETag: " + weak + "\r\n"), false);
}

} // namespace troupe::router::front
