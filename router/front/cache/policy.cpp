#include "router/front/cache/policy.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/forwarding.hpp"
#include "router/front/routes/response_fields.hpp"
#include "router/front/routes/room_rule.hpp"
#include "router/http/characters.hpp"
#include "router/http/date.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

namespace troupe::router::front {

namespace {

using std::chrono::seconds;

// RFC 9111, section 1.2.2.
constexpr auto delta_max = seconds{std::int64_t{1} << 31};

/// Calls `visit` for each item that is not empty. Quotes do not count, so a quoted "a,private"
/// reads as `private`. That errs on the safe side.
template <class Visit>
void for_each_item(std::string_view list, char separator, const Visit& visit) {
  while (!list.empty())
    if (const auto text = trimmed(take_item(list, separator)); !text.empty())
      visit(text);
}

/// What is no number counts as 0.
seconds delta_in(std::string_view text) {
  if (text.size() > 2 && text.starts_with('"') && text.ends_with('"'))
    text = text.substr(1, text.size() - 2);
  if (text.empty() || text.find_first_not_of("0123456789") != std::string_view::npos)
    return seconds{0};
  const auto count = parse_number<std::int64_t>(text).value_or(delta_max.count());
  return std::min(seconds{count}, delta_max);
}

bool has_user_cookie(std::string_view field, std::string_view sticky_cookie) {
  auto result = false;
  for_each_item(field, ';', [&](std::string_view item) {
    const auto name = item.substr(0, item.find('='));
    result = result || name.empty()
             || (name != sticky_cookie && !name.starts_with(room_cookie_prefix));
  });
  return result;
}

bool may_be_credential(std::string_view name) {
  constexpr auto words = std::to_array<std::string_view>(
    {"auth", "cert", "credential", "email", "jwt", "key", "passw", "secret", "session",
     "signature", "token", "user"});
  // Browsers send these with each request.
  for (const std::string_view start : {"accept", "sec-", "user-agent"})
    if (equals_ignoring_case(name.substr(0, start.size()), start))
      return false;
  const auto lower = lower_case(name);
  return std::ranges::any_of(
    words, [&](std::string_view x) { return has_substring(lower, x); });
}

/// These schemes log in a connection, so their responses are for one client (RFC 4559).
bool names_connection_login(std::string_view challenges) {
  const auto lower = lower_case(challenges);
  return has_substring(lower, "negotiate") || has_substring(lower, "ntlm");
}

/// What the fields of a response say about caching.
struct response_terms {
  bool is_forbidden = false;
  bool must_revalidate = false;
  std::optional<seconds> shared_max_age, max_age, stale, stale_if_error;
  std::optional<seconds> expires, date; // Since 1970.
  seconds age{0};
  seconds lifetime_max = delta_max;
  bool has_pragma = false; // With no-cache.

  void take_directive(std::string_view item) {
    const auto name = lower_case(trimmed(take_item(item, '=')));
    // Of two values, the shorter one counts.
    const auto set = [&](std::optional<seconds>& x) {
      const auto value = delta_in(item);
      x = std::min(x.value_or(value), value);
    };
    if (name == "no-store" || name == "private" || name == "no-cache")
      is_forbidden = true;
    else if (name == "must-revalidate" || name == "proxy-revalidate")
      must_revalidate = true;
    else if (name == "s-maxage")
      set(shared_max_age);
    else if (name == "max-age")
      set(max_age);
    else if (name == "stale-while-revalidate")
      set(stale);
    else if (name == "stale-if-error")
      set(stale_if_error);
  }

  /// A directive for surrogates may be meant for another one, so it only forbids or shortens.
  void take_surrogate_directive(std::string_view item) {
    auto said = response_terms{};
    said.take_directive(item.substr(0, item.find_first_of("+;")));
    is_forbidden = is_forbidden || said.is_forbidden;
    must_revalidate = must_revalidate || said.must_revalidate;
    lifetime_max = std::min(lifetime_max, said.lifetime({}).value_or(delta_max));
  }

  [[nodiscard]] std::optional<seconds> lifetime(wall_point wall) const {
    if (shared_max_age || max_age)
      return shared_max_age ? shared_max_age : max_age;
    if (!expires)
      return std::nullopt;
    const auto sent = date.value_or(std::chrono::floor<seconds>(wall.time_since_epoch()));
    return std::clamp(*expires - sent, seconds{0}, delta_max);
  }
};

void take_vary(std::string_view value, response_terms& terms, cached_page& page) {
  for_each_item(value, ',', [&](std::string_view name) {
    // The front writes the fields about the client itself, so the request does not show them.
    terms.is_forbidden = terms.is_forbidden || name == "*" || tells_origin(name);
    page.vary.push_back(lower_case(name));
  });
}

void take_field(
  std::string_view name, std::string_view value, response_terms& terms,
  cached_page& page) {
  const auto is = [name](std::string_view x) { return equals_ignoring_case(name, x); };
  if (is("age")) {
    terms.age = std::max(terms.age, delta_in(value.substr(0, value.find(','))));
    return;
  }
  if (is("content-length"))
    return;
  append_field(name, value, page.fields);
  if (is("cache-control"))
    for_each_item(value, ',', [&](std::string_view x) { terms.take_directive(x); });
  else if (is("set-cookie") || is(purge_field) || is_accel_field(name))
    terms.is_forbidden = true;
  else if (is("expires") && !terms.expires)
    terms.expires = parse_http_date(value).value_or(seconds{0});
  else if (is("surrogate-control") || is("cdn-cache-control"))
    for_each_item(
      value, ',', [&](std::string_view x) { terms.take_surrogate_directive(x); });
  else if (is("pragma"))
    terms.has_pragma = terms.has_pragma || list_contains(value, "no-cache");
  else if (is("www-authenticate"))
    terms.is_forbidden = terms.is_forbidden || names_connection_login(value);
  else if (is("date"))
    terms.date = parse_http_date(value);
  else if (is("vary"))
    take_vary(value, terms, page);
  else if (is("etag"))
    page.etag = value;
  else if (is("last-modified"))
    page.last_modified = value;
  else if (is("surrogate-key"))
    append_tag_labels(value, page.labels);
}

/// Returns false if the page could never be sent.
bool set_times(
  const cache_rule& rule, const response_terms& terms, const fetch_times& at,
  cached_page& page) {
  const auto named = terms.lifetime(at.wall);
  if (!named && (terms.has_pragma || !has_element(rule.statuses, page.status)))
    return false;
  const auto lifetime = std::min(
    named ? duration{*named} : duration{rule.fresh_for}, duration{terms.lifetime_max});
  // Servers mark personal pages with max-age=0, too.
  if (lifetime == duration{0} && terms.stale.value_or(seconds{0}) == seconds{0})
    return false;
  page.born = (named ? at.asked : at.answered) - terms.age;
  page.fresh_until = (named ? page.born : at.answered) + lifetime;
  const auto beyond = [&](std::optional<seconds> said, duration of_route) {
    if (terms.must_revalidate)
      return page.fresh_until;
    // s-maxage implies proxy-revalidate (RFC 9111, section 5.2.2.10).
    const auto otherwise = terms.shared_max_age ? duration{0} : of_route;
    return page.fresh_until + (said ? duration{*said} : otherwise);
  };
  page.stale_until = beyond(terms.stale, rule.stale);
  page.error_until = beyond(terms.stale_if_error, rule.stale_if_error);
  return terms.age < lifetime || page.stale_until > at.answered;
}

std::string_view opaque_tag(std::string_view tag) {
  return tag.substr(tag.starts_with("W/") ? 2 : 0);
}

bool client_has(const cached_page& page, const file_request& x) {
  if (!x.known_tags.empty())
    return lists_tag(x.known_tags, opaque_tag(page.etag), tag_comparison::weak);
  const auto known = parse_http_date(x.known_date);
  const auto changed = parse_http_date(page.last_modified);
  return known && changed && *changed <= *known;
}

bool is_same_version(const cached_page& page, std::string_view condition) {
  return condition.empty() || condition == page.last_modified
         || (condition == page.etag && !condition.starts_with("W/"));
}

/// The fields that a 200 would have after the compression of the route. A 304 and a 206 must
/// repeat its Vary, and a 304 its ETag (RFC 9110, sections 15.3.7 and 15.4.5).
std::string
fields_as_sent(const front::route& route, const cached_page& page, bool packs) {
  return is_compressible(route, page.status, body_info{page.fields})
           ? compressible_fields(page.fields, packs)
           : page.fields;
}

} // namespace

cache_request cache_request_of(
  const request_head& x, const cache_rule& rule, std::string_view sticky_cookie) {
  if (x.method != "GET" && x.method != "HEAD")
    return {"method"};
  // A field that Connection names does not reach the server, whose answer may vary by it.
  if (
    x.body == body_kind::chunked || x.body_bytes > 0 || !x.upgrade.empty()
    || x.connection_names)
    return {"request"};
  auto result = cache_request{};
  for (const auto& field : x.fields) {
    const auto is
      = [&](std::string_view name) { return equals_ignoring_case(field.name, name); };
    if (is("authorization"))
      return {"authorization"};
    if (!rule.with_cookies && is("cookie") && has_user_cookie(field.value, sticky_cookie))
      return {"cookie"};
    if (
      is("if-match") || is("if-unmodified-since")
      || (is("cache-control") && list_contains(field.value, "no-store")))
      return {"request"};
    result.has_range = result.has_range || is("range");
    result.has_condition
      = result.has_condition || is("if-none-match") || is("if-modified-since");
  }
  return result;
}

void append_credentials(const request_head& x, std::string& key) {
  for (const auto& field : x.fields)
    if (field.id == field_id::other && may_be_credential(field.name))
      key.append(lower_case(field.name)).append("\r").append(field.value).append("\n");
}

std::string variant_of(const request_head& x, const std::vector<std::string>& names) {
  auto result = std::string{};
  for (const auto& name : names) {
    result.append("\n").append(name);
    for (const auto& field : x.fields)
      if (equals_ignoring_case(field.name, name))
        result.append("\r").append(field.value);
      else if (is_same_name(
                 field.name, name)) // Only some servers take it for that field.
        result.append("\r\r").append(field.name).append(":").append(field.value);
  }
  return result;
}

std::optional<cached_page> page_of(
  const front::route& route, unsigned status, std::string_view fields,
  const fetch_times& at) {
  if (
    status < 200 || status == 206 || status == 304 || status >= 500
    || (route.replace_errors && route.error_pages.contains(status)))
    return std::nullopt;
  if (body_info{fields}.is_stream)
    return std::nullopt;
  auto result = cached_page{.status = status};
  auto terms = response_terms{};
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    take_field(name, value, terms, result);
  });
  if (terms.is_forbidden || !set_times(*route.cache, terms, at, result))
    return std::nullopt;
  if (!terms.date)
    result.fields = with_fields(result.fields, "Date: " + http_date(at.wall) + "\r\n");
  return result;
}

std::string refreshed_fields(const cached_page& old, std::string_view fields) {
  auto kept = std::string{};
  auto news = std::string{};
  for_each_field(old.fields, [&](std::string_view name, std::string_view value) {
    if (!equals_ignoring_case(name, "date"))
      append_field(name, value, kept);
  });
  // These describe the bytes that are stored.
  for_each_field(fields, [&](std::string_view name, std::string_view value) {
    if (
      !equals_ignoring_case(name, "content-length")
      && !equals_ignoring_case(name, "content-encoding"))
      append_field(name, value, news);
  });
  return with_fields(kept, news);
}

page_part part_for(
  const front::route& route, const cached_page& page, const request_head& x,
  const cache_request& wanted, std::string& fields) {
  if (page.status == 200 && (wanted.has_condition || wanted.has_range)) {
    const auto asked = file_request{x};
    if (client_has(page, asked)) {
      const auto whole = fields_as_sent(
        route, page, !asked.is_head && !x.is_1_0 && accepts_coding(x, "gzip"));
      for_each_field(whole, [&](std::string_view name, std::string_view value) {
        if (
          !equals_ignoring_case(name.substr(0, 8), "content-")
          || equals_ignoring_case(name, "content-location"))
          append_field(name, value, fields);
      });
      return {304};
    }
    const auto part = !asked.is_head && is_same_version(page, asked.condition)
                        ? range_in(asked.range, page.body->size())
                        : std::nullopt;
    if (part) {
      auto own = std::string{};
      append_field("Content-Range", content_range(*part, page.body->size()), own);
      append_field("Content-Length", part->bytes, own);
      // The fields of the page would let other caches store a refusal.
      fields
        += part->bytes > 0 ? with_fields(fields_as_sent(route, page, false), own) : own;
      return {part->bytes > 0 ? 206U : 416U, *part};
    }
  }
  fields += page.fields;
  return {page.status, {0, page.body->size()}};
}

} // namespace troupe::router::front
