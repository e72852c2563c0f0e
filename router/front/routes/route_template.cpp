#include "router/front/routes/route_template.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"
#include "router/http/characters.hpp"
#include "router/http/cookies.hpp"
#include "storage/repository/cipher.hpp"

#include <algorithm>
#include <array>
#include <iterator>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

using template_part = route_template::part;
using template_piece = route_template::piece;
using named_part = std::pair<std::string_view, template_part>;

// Those with a dot have a name after it.
constexpr auto template_names = std::to_array<named_part>({
  {"scheme", template_part::scheme},
  {"host", template_part::host},
  {"port", template_part::port},
  {"method", template_part::method},
  {"target", template_part::target},
  {"path", template_part::path},
  {"query", template_part::query},
  {"?query", template_part::marked_query},
  {"client", template_part::client},
  {"forwarded_for", template_part::forwarded_for},
  {"trace", template_part::trace},
  {"request_id", template_part::request_id},
  {"user", template_part::user},
  {"cache_status", template_part::cache_status},
  {"map.", template_part::map},
  {"field.", template_part::field},
  {"has_field.", template_part::has_field},
  {"cookie.", template_part::cookie},
  {"argument.", template_part::argument},
});

/// Returns the name in the braces at the start of `text`. Empty if there is none.
std::string_view name_in_braces(std::string_view text) {
  const auto end = text.find('}');
  if (!text.starts_with('{') || end == std::string_view::npos)
    return {};
  const auto name = text.substr(1, end - 1);
  return name == "?query" || is_token(name) ? name : std::string_view{};
}

std::optional<template_piece> piece_named(std::string_view name) {
  if (name.size() == 1 && name[0] >= '1' && name[0] <= '9')
    return template_piece{
      template_part::group, {}, static_cast<std::size_t>(name[0] - '0')};
  const auto dot = name.find('.');
  const auto kind = dot == std::string_view::npos ? name : name.substr(0, dot + 1);
  const auto found = std::ranges::find(template_names, kind, &named_part::first);
  if (found == template_names.end() || (kind.ends_with('.') && kind == name))
    return std::nullopt;
  return template_piece{found->second, lower_case(name.substr(kind.size()))};
}

/// Ignores letter case, as nginx does: ?DEBUG=1 must not avoid a condition on "debug".
std::string_view argument_in(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const auto item = take_item(query, '&');
    const auto mark = item.find('=');
    if (
      mark != std::string_view::npos && equals_ignoring_case(item.substr(0, mark), name))
      return item.substr(mark + 1);
  }
  return {};
}

/// Finds the cookie that nginx 1.22 finds. A cookie also begins behind a comma, blanks may
/// surround the `=`, and a name without `=` hides the character after it.
std::optional<std::string_view> cookie_in(std::string_view rest, std::string_view name) {
  const auto skip = [&rest](std::size_t count) {
    rest.remove_prefix(std::min(rest.find_first_not_of(' ', count), rest.size()));
  };
  for (; !rest.empty(); skip(std::min(rest.find_first_of(";,"), rest.size()) + 1)) {
    if (!equals_ignoring_case(rest.substr(0, name.size()), name))
      continue;
    skip(name.size());
    const auto has_value = rest.starts_with('=');
    skip(1);
    if (has_value)
      return rest.substr(0, rest.find(';'));
  }
  return std::nullopt;
}

// Servers never get the cookie that logs a browser in to the console.
std::string_view cookie_named(const request_head& head, std::string_view name) {
  for (const auto& field : head.fields)
    if (name != login_cookie && equals_ignoring_case(field.name, "cookie"))
      if (const auto found = cookie_in(field.value, name))
        return *found;
  return {};
}

/// The first field with this name. As in nginx, the lines of two fields are joined.
std::string field_named(const request_info& x, std::string_view name) {
  const auto separator = std::string_view{
    name == "cookie"            ? "; "
    : name == "x-forwarded-for" ? ", "
                                : ""};
  if (!separator.empty()) {
    auto result = std::string{};
    for (const auto& field : x.head->fields)
      if (equals_ignoring_case(field.name, name))
        result.append(separator).append(field.value);
    return result.erase(0, separator.size());
  }
  if (
    !x.reads_underscores || name == "user-agent" || name == "content-type"
    || name == "content-length")
    return std::string{x.head->find(name)};
  const auto dashed = [](char y) { return y == '_' ? '-' : y; };
  for (const auto& field : x.head->fields)
    if (std::ranges::equal(lower_case(field.name), name, {}, dashed, dashed))
      return std::string{field.value};
  return {};
}

bool has_field_named(const request_head& head, std::string_view name) {
  return std::ranges::any_of(head.fields, [name](const http_field& x) {
    return equals_ignoring_case(x.name, name);
  });
}

std::string forwarded_for(const request_info& x) {
  auto result = std::string{};
  for (const auto& field : x.head->fields)
    if (field.id == field_id::x_forwarded_for)
      result.append(field.value).append(", ");
  return result.append(x.client);
}

/// The id is kept as the value of no map, so that requests without one pay nothing for it.
std::string request_id_of(const request_info& x) {
  for (const auto* kept = x.map_values.get(); kept != nullptr; kept = kept->next.get())
    if (kept->map == nullptr)
      return kept->pieces.front().text;
  auto result = to_hex(storage::unpredictable_bytes(16));
  x.map_values = std::make_shared<kept_map_value>(
    kept_map_value{nullptr, {{.text = result}}, x.map_values});
  return result;
}

std::string value_of(const template_piece& x, const request_info& in) {
  if (x.value)
    return *x.value;
  const auto& head = *in.head;
  switch (x.what) {
    case template_part::text:
      return x.text;
    case template_part::scheme:
      return in.is_encrypted ? "https" : "http";
    case template_part::host:
      return in.host();
    case template_part::port:
      return std::to_string(in.entrance.port);
    case template_part::method:
      return std::string{head.method};
    case template_part::target:
      return std::string{head.target};
    case template_part::path:
      return in.path;
    case template_part::query:
      return in.query.value_or("");
    case template_part::marked_query:
      return in.query && !in.query->empty() ? "?" + *in.query : "";
    case template_part::client:
      return std::string{in.client};
    case template_part::forwarded_for:
      return forwarded_for(in);
    case template_part::trace:
      return std::string{in.trace};
    case template_part::request_id:
      return request_id_of(in);
    case template_part::user:
      return login_of(head).value_or(basic_login{}).user;
    case template_part::field:
      return x.text == "host" ? std::string{head.host} : field_named(in, x.text);
    case template_part::has_field:
      return has_field_named(head, x.text) ? "1" : "";
    case template_part::cookie:
      return std::string{cookie_named(head, x.text)};
    case template_part::argument:
      return in.query ? std::string{argument_in(*in.query, x.text)} : "";
    case template_part::group:
      return x.group < in.groups.size() ? in.groups[x.group] : "";
    case template_part::cache_status:
      return std::string{in.cache_status};
    case template_part::map:
      break;
  }
  return {};
}

/// Whether the value is a part of a URL as it stands.
bool is_encoded(const template_piece& x) {
  switch (x.what) {
    case template_part::host:
    case template_part::target:
    case template_part::query:
    case template_part::marked_query:
    case template_part::argument:
      return true;
    default:
      return x.what == template_part::field && x.text == "host";
  }
}

void append_to_url(
  const template_piece& x, std::string_view value, bool in_query, std::string& result) {
  if (is_encoded(x))
    result += value;
  else if (in_query)
    result += percent_encode(value, "-._~!$'()*,=:@/");
  else
    append_encoded(value, result);
}

void append_to_field(
  const template_piece& x, std::string_view value, std::string& result) {
  if (x.what == template_part::path || x.what == template_part::group)
    return append_encoded(value, result);
  for (const auto y : value)
    if (is_text({&y, 1}))
      result += y;
    else
      result += percent_encode({&y, 1});
}

void append_to_html(std::string_view value, std::string& result) {
  for (const auto x : value)
    if (std::string_view{"<>&\"'"}.find(x) == std::string_view::npos)
      result += x;
    else
      result += fmt::format("&#{};", int{x});
}

void append_to_json(std::string_view value, std::string& result) {
  for (const auto x : value)
    if (static_cast<unsigned char>(x) < ' ' || x == '"' || x == '\\')
      result += fmt::format("\\u{:04x}", int{x});
    else
      result += x;
}

/// Browsers read //a as the host a. Only the template itself may name a host in this way.
void keep_one_slash(std::string_view source, std::string& url) {
  if (!source.starts_with("//") && url.starts_with('/'))
    url.erase(0, std::min(url.find_first_not_of("/\\"), url.size())).insert(0, "/");
}

/// What a map captures is encoded like its subject: a part of {target} is encoded already, and
/// one of {path} is not. In a mixed subject, a piece that needs encoding decides.
template_piece origin_of_captures(const std::vector<template_piece>& subject) {
  const auto rank_of = [](const template_piece& x) {
    switch (x.what) {
      case template_part::text:
        return 0;
      case template_part::scheme:
      case template_part::method:
      case template_part::port:
      case template_part::client:
      case template_part::trace:
      case template_part::request_id:
        return 1;
      case template_part::target:
        return 3;
      default:
        return is_encoded(x) ? 2 : 4;
    }
  };
  return std::ranges::max(subject, {}, rank_of);
}

} // namespace

route_template::route_template(std::string_view source) : source_{source} {
  add_source(source);
}

expected<route_template> route_template::with_backslashes(std::string_view source) {
  auto result = route_template{};
  result.source_ = source;
  for (auto rest = source; !rest.empty();) {
    const auto at = std::min(rest.find('\\'), rest.size());
    result.add_source(rest.substr(0, at));
    if (at == rest.size())
      break;
    const auto next = at + 1 < rest.size() ? rest[at + 1] : ' ';
    if (next == '\\')
      result.add_text("\\");
    else if (next >= '0' && next <= '9')
      result.pieces_.push_back({part::group, {}, static_cast<std::size_t>(next - '0')});
    else
      return fail(
        ec::invalid_config,
        fmt::format(
          "'{}': a digit or another backslash must follow a backslash", source));
    rest.remove_prefix(at + 2);
  }
  return result;
}

void route_template::add_text(std::string_view text) {
  if (text.empty())
    return;
  if (pieces_.empty() || pieces_.back().what != part::text)
    pieces_.emplace_back();
  pieces_.back().text += text;
}

void route_template::add_source(std::string_view source) {
  for (auto rest = source; !rest.empty();) {
    const auto brace = std::min(rest.find('{'), rest.size());
    add_text(rest.substr(0, brace));
    rest.remove_prefix(brace);
    if (rest.empty())
      return;
    if (const auto escaped = name_in_braces(rest.substr(1)); !escaped.empty()) {
      add_text(rest.substr(1, escaped.size() + 2));
      rest.remove_prefix(escaped.size() + 3);
      continue;
    }
    const auto name = name_in_braces(rest);
    if (auto found = piece_named(name)) {
      if (found->what == part::map)
        map_names_.push_back(found->text);
      pieces_.push_back(std::move(*found));
      rest.remove_prefix(name.size() + 2);
      continue;
    }
    if (unknown_.empty())
      unknown_ = name;
    add_text("{");
    rest.remove_prefix(1);
  }
}

std::size_t route_template::highest_group() const {
  auto result = std::size_t{0};
  for (const auto& x : pieces_)
    result = std::max(result, x.group);
  return result;
}

std::vector<template_piece> route_template::look_up(
  const value_map& map, const request_info& x, match_budget& budget) {
  const auto subject = map.subject.with_map_values(x, budget);
  auto key = std::string{};
  for (const auto& each : subject)
    key += value_of(each, x);
  if (auto* found = find_or_null(map.exact, lower_case(key)))
    return found->with_map_values(x, budget);
  auto groups = std::vector<std::string>{};
  const auto found = std::ranges::find_if(map.patterns, [&](const auto& y) {
    return !key.empty() && y.first.capture(key, groups, budget);
  });
  if (found == map.patterns.end())
    return map.otherwise.with_map_values(x, budget);
  auto result = found->second.with_map_values(x, budget);
  for (auto& each : result)
    if (each.what == part::group) {
      const auto& captured = groups[each.group];
      each = origin_of_captures(subject);
      (each.what == part::text ? each.text : each.value.emplace()) = captured;
    }
  return result;
}

std::vector<template_piece> route_template::value_of_map(
  const value_map& map, const request_info& x, match_budget& budget) {
  for (const auto* kept = x.map_values.get(); kept != nullptr; kept = kept->next.get())
    if (kept->map == &map)
      return kept->pieces;
  auto result = look_up(map, x, budget);
  if (map.is_volatile)
    return result;
  for (auto& each : result)
    each.value = value_of(each, x);
  x.map_values
    = std::make_shared<kept_map_value>(kept_map_value{&map, result, x.map_values});
  return result;
}

/// The pieces of a map's value take its place, so that each is encoded in its own way.
std::vector<template_piece>
route_template::with_map_values(const request_info& x, match_budget& budget) const {
  auto result = std::vector<piece>{};
  for (const auto& each : pieces_) {
    if (each.what != part::map)
      result.push_back(each);
    else if (x.maps != nullptr && x.maps->by_name.contains(each.text))
      std::ranges::move(
        value_of_map(x.maps->by_name.at(each.text), x, budget),
        std::back_inserter(result));
  }
  return result;
}

std::string route_template::expand(const request_info& x, template_place where) const {
  auto budget = match_budget{};
  return expand(x, where, budget);
}

std::string route_template::expand(
  const request_info& x, template_place where, match_budget& budget) const {
  auto result = std::string{};
  auto mapped = std::vector<piece>{};
  const auto& all = map_names_.empty() ? pieces_ : (mapped = with_map_values(x, budget));
  for (const auto& each : all) {
    if (each.what == part::text) {
      result += each.text;
      continue;
    }
    const auto value = value_of(each, x);
    switch (where) {
      case template_place::plain:
        result += value;
        break;
      case template_place::field:
        append_to_field(each, value, result);
        break;
      case template_place::html:
        append_to_html(value, result);
        break;
      case template_place::json:
        append_to_json(value, result);
        break;
      case template_place::url:
        append_to_url(each, value, result.find('?') != std::string::npos, result);
        break;
    }
  }
  if (where == template_place::url && !all.empty())
    keep_one_slash(all.front().text, result);
  return result;
}

new_target route_template::expand_target(
  const request_info& x, bool keeps_query, bool decodes) const {
  auto result = new_target{};
  auto places_query = source_.ends_with('?');
  auto budget = match_budget{};
  auto mapped = std::vector<piece>{};
  const auto& all = map_names_.empty() ? pieces_ : (mapped = with_map_values(x, budget));
  for (const auto& each : all) {
    const auto is_literal = each.what == part::text;
    const auto has_query = each.what == part::marked_query || each.what == part::target;
    places_query = places_query || has_query || each.what == part::query;
    const auto value = value_of(each, x);
    if (result.query) {
      if (is_literal)
        *result.query += as_target(value);
      else
        append_to_url(each, value, true, *result.query);
      continue;
    }
    const auto mark = is_literal || has_query ? value.find('?') : std::string::npos;
    const auto before = std::string_view{value}.substr(0, mark);
    result.path
      += decodes && is_encoded(each) ? percent_decoded(before) : std::string{before};
    if (mark != std::string::npos)
      result.query
        = is_literal ? as_target(value.substr(mark + 1)) : value.substr(mark + 1);
  }
  if (source_.ends_with('?') && result.query && result.query->ends_with('?'))
    result.query->pop_back();
  if (result.query && result.query->empty())
    result.query.reset();
  if (!keeps_query || places_query || !x.query)
    return result;
  if (!result.query)
    result.query = x.query;
  else if (!x.query->empty())
    result.query->append("&").append(*x.query);
  return result;
}

std::string decoded_redirect(std::string_view url) {
  auto result = std::string{};
  auto rest = url;
  while (!rest.empty() && !result.ends_with('?')) {
    const auto x = rest.starts_with('%') ? percent_decoded(rest.substr(0, 3))[0] : '%';
    const auto is_decoded = x > '%' && x < '\x7f';
    result += is_decoded ? x : rest.front();
    rest.remove_prefix(is_decoded ? 3 : 1);
  }
  keep_one_slash(url, result.append(rest));
  return result;
}

error read_value(std::string_view text, route_template& result) {
  result = route_template{text};
  return {};
}

std::string print_value(const route_template& x) { return x.source(); }

} // namespace troupe::router::front
