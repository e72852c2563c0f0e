
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace troupe::router::front {

namespace {

/// A value that is written over several lines, such as a Content-Security-Policy.
std::string on_one_line(std::string_view text) {
  auto lines = split_words(text, "\r\n");
  std::erase_if(lines, [](std::string_view x) { return trimmed(x).empty(); });
  return join(lines, " ", [](std::string_view x) { return trimmed(x); });
}

/// Replaces the entries of `result` that have the same names.
void merge_templates(const toml_entry& x, std::vector<field_template>& result) {
  for (const auto& entry : x.entries())
    std::erase_if(result, [name = lower_case(entry.key())](const field_template& y) {
      return equals_ignoring_case(y.name, name);
    });
  for (const auto& entry : x.entries())
    for (const auto& value : items_of(entry))
      result.push_back({entry.key(), on_one_line(value.text())});
}

prefix_mapping read_mapping(const toml_entry& x) {
  if (!x.is_table())
    return {.is_automatic = x.truth()};
  auto result = prefix_mapping{};
  for (const auto& entry : x.entries())
    result.pairs.push_back({entry.key(), entry.text()});
  std::ranges::reverse(result.pairs); // A longer text sorts behind one that begins it.
  return result;
}

text_pattern read_pattern(const toml_entry& x) {
  return x.accept(text_pattern::compile(x.text()));
}

void read_conditions(const toml_entry& x, route& to) {
  const auto is_field = x.key() == "when_field";
  for (const auto& entry : x.entries()) {
    const auto subject = is_field ? "{field." + entry.key() + "}" : entry.key();
    if (is_field && !is_token(entry.key()))
      entry.reject_key("'" + entry.key() + "' is not the name of a field");
    if (subject.find('{') == std::string::npos)
      entry.reject_key("the key of a condition is a template, such as \"{query}\"");
    if (items_of(entry).empty())
      entry.reject("a condition needs an expression");
    for (const auto& item : items_of(entry))
      to.conditions.push_back({subject, read_pattern(item), x.key() != "unless"});
  }
}

void read_addresses(const toml_entry& x, route& to) {
  for (const auto& item : items_of(x))
    if (
      const auto wrong
      = to.addresses.add(std::string{trimmed(item.text())}, x.key() == "allow"))
      item.reject(sentence_of(wrong));
}

void read_index(const toml_entry& x, route& to) {
  to.index.clear();
  for (const auto& item : items_of(x)) {
    const auto& name = to.index.emplace_back(item.text());
    if (name.empty() || name.starts_with('/') || name.ends_with('/') || goes_up(name))
      item.reject("an index is the name of a file in the folder, such as index.html");
  }
}

void read_file_types(const toml_entry& x, route& to) {
  for (const auto& entry : x.entries()) {
    const auto ending = lower_case(entry.key());
    if (entry.text().find('/') == std::string::npos || !is_text(entry.text()))
      entry.reject("a type looks like text/html");
    to.file_types[ending.substr(ending.starts_with('.') ? 1 : 0)] = entry.text();
  }
}

void read_statuses(const toml_entry& x, route& to) {
  to.retry_statuses.clear();
  for (const auto& item : items_of(x))
    to.retry_statuses.push_back(static_cast<std::uint32_t>(item.whole_number(400, 599)));
}

void read_tries(const toml_entry& x, route& to) {
  for (const auto& item : items_of(x))
    to.tries.emplace_back(item.text());
}

void read_field_names(const toml_entry& x, route& to) {
  const auto word = lower_case(x.text());
  if (word == "any")
    to.field_names = field_name_rule::any;
  else if (word == "underscores")
    to.field_names = field_name_rule::underscores;
  else if (word == "plain")
    to.field_names = field_name_rule::plain;
  else
    x.reject(R"(field_names is "any", "underscores" or "plain")");
}

void read_upgrades(const toml_entry& x, route& to) {
  to.upgrades.clear();
  for (const auto& item : items_of(x)) {
    const auto& protocol = to.upgrades.emplace_back(lower_case(item.text()));
    const auto slash = protocol.find('/');
    const auto name = protocol.substr(0, slash);
    if (!is_token(name) || !is_token(protocol.substr(slash + 1)))
      item.reject(
        R"(upgrades is a list of protocols, such as ["websocket", "SPDY/3.1"])");
    if (name == "h2c")
      item.reject("after an upgrade to h2c, requests would pass no route; remove it");
  }
}

template <route::match How>
void read_location(const toml_entry& x, route& to) {
  to.how = How;
  to.location = std::string{x.key() == "pcre" ? pcre_mark : ""} + x.text();
  if (How == route::match::name && to.location.starts_with('@'))
    to.location.erase(0, 1);
}

template <std::vector<field_template> route::*Member>
void read_templates(const toml_entry& x, route& to) {
  merge_templates(x, to.*Member);
}

/// A key whose value is no setting.
struct composite_key {
  std::string_view name;
  bool is_inherited;
  void (*read)(const toml_entry&, route&);
};

constexpr auto composite_keys = std::to_array<composite_key>({
  {"prefix", false, read_location<route::match::prefix>},
  {"exact", false, read_location<route::match::exact>},
  {"regex", false, read_location<route::match::regex>},
  {"pcre", false, read_location<route::match::regex>},
  {"name", false, read_location<route::match::name>},
  {"when_path", false,
   [](const toml_entry& x, route& to) { to.when_path = read_pattern(x); }},
  {"when_field", false, read_conditions},
  {"when", false, read_conditions},
  {"unless", false, read_conditions},
  {"try", false, read_tries},
  {"text", false,
   [](const toml_entry& x, route& to) { to.text = route_template{x.text()}; }},
  {"new_path", false,
   [](const toml_entry& x, route& to) {
     to.new_path = x.accept(route_template::with_backslashes(x.text()));
   }},
  {"allow", true, read_addresses},
  {"deny", true, read_addresses},
  {"cache", true, read_cache},
  {"limits", true, read_named_limits},
  {"room", true, read_room},
  {"index", true, read_index},
  {"file_types", true, read_file_types},
  {"field_names", true, read_field_names},
  {"upgrades", true, read_upgrades},
  {"retry_statuses", true, read_statuses},
  {"request_fields", true, read_templates<&route::request_fields>},
  {"response_fields", true, read_templates<&route::response_fields>},
  {"add_response_fields", true, read_templates<&route::add_response_fields>},
  {"add_success_fields", true, read_templates<&route::add_success_fields>},
  {"cookie_domain", true, read_templates<&route::cookie_domain>},
  {"rewrite_redirects", true,
   [](const toml_entry& x, route& to) { to.rewrite_redirects = read_mapping(x); }},
  {"cookie_path", true,
   [](const toml_entry& x, route& to) { to.cookie_path = read_mapping(x); }},
  {"error_pages", true,
   [](const toml_entry& x, route& to) { read_error_pages(x, to.error_pages); }},
});

/// Reads the keys of a route, or only those that a site has too.
route read_route_keys(
  const toml_entry& x, route result, bool is_site, const toml_entry::names& skipped) {
  if (x.has("allow") || x.has("deny"))
    result.addresses = {};
  if (x.has("rate_max") || x.has("burst_max") || x.has("active_max")) {
    result.limits = {};
    result.limits_name.clear();
  }
  auto others = skipped;
  for (const auto& key : composite_keys)
    if (key.is_inherited || !is_site)
      others.emplace_back(key.name);
  result = read_table(
    x, is_site ? route::inherited_keys() : route::keys(), others,
    [&](const toml_entry& y) { return has_element(others, y.key()); }, std::move(result));
  for (const auto& key : composite_keys)
    if (const auto value = x.find(key.name))
      key.read(*value, result);
  return result;
}

error_page read_error_page(const toml_entry& x) {
  if (!x.is_table())
    return {.html = x.text()};
  x.allow_only({"file", "go_to", "redirect", "status", "own_status"});
  if (int{x.has("file")} + int{x.has("go_to")} + int{x.has("redirect")} != 1)
    x.reject("an error page needs one of file, go_to and redirect");
  const auto text_of = [&](std::string_view name) {
    auto text = x.has(name) ? x.need(name).text() : std::string{};
    x.check(name, !x.has(name) || (!text.empty() && is_text(text)), "must be one line");
    x.check(
      name, route_template{text}.unknown_name().empty(), "has an unknown name in braces");
    return text;
  };
  auto result = error_page{
    .file = text_of("file"), .go_to = text_of("go_to"), .redirect = text_of("redirect")};
  const auto redirects = x.has("redirect");
  if (const auto status = x.find("status"))
    result.status = static_cast<unsigned>(
      redirects ? status->whole_number(301, 308) : status->whole_number(200, 599));
  result.own_status = x.has("own_status") && x.need("own_status").truth();
  x.check(
    "own_status", !result.own_status || (x.has("go_to") && !x.has("status")),
    "needs go_to, and no status");
  return result;
}

} // namespace

void doubt_list::expect(
  bool good, const toml_entry& table, std::string_view name,
  const std::string& sentence) const {
  if (good)
    return;
  const auto at = table.find(name).value_or(table);
  if (all_ == nullptr)
    at.reject(sentence);
  all_->push_back(at.origin() + ": " + sentence);
}

std::vector<toml_entry> items_of(const toml_entry& x) {
  return x.is_list() ? x.elements() : std::vector{x};
}

void read_error_pages(const toml_entry& x, error_pages& result) {
  for (const auto& value : x.entries()) {
    auto status = std::uint32_t{0};
    if (troupe::read_value(value.key(), status) || status < 400 || status > 599)
      value.reject_key("the name of an error page is a status from 400 to 599");
    result[status] = read_error_page(value);
  }
}

route read_inherited(
  const toml_entry& x, route defaults, const toml_entry::names& own_keys) {
  auto result = read_route_keys(x, std::move(defaults), true, own_keys);
  check_inherited(result, x, doubt_list{});
  return result;
}

route read_route(const toml_entry& x, route inherited, const doubt_list& doubts) {
  if (doubts.is_for_site() && x.has("host"))
    x.need("host").reject_key("a route in a site has the hosts of the site");
  auto result = read_route_keys(x, std::move(inherited), false, {});
  result.origin = origin_of_table(x);
  result.new_prefix = as_target(result.new_prefix);
  result.only_unencrypted = result.redirect.source() == "https://{host}{target}";
  if (result.text && result.status == 0)
    result.status = 200;
  for (auto& name : result.attached_fields)
    name = lower_case(name);
  for (auto& name : result.methods)
    name = upper_case(name);
  // Programs that read the fields of such routes may rely on their letter case.
  if (!doubts.is_for_site())
    for (auto* fields : {&result.request_fields, &result.response_fields})
      for (auto& field : *fields)
        field.name = lower_case(field.name);
  check_route(result, x, doubts);
  return result;
}

} // namespace troupe::router::front
