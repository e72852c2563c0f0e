#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/pcre2_pattern.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

// Maps that each read the next one twice would double the work with each map.
constexpr std::size_t map_lookups_max = 100;

route_template read_map_value(const toml_entry& x, std::size_t group_count = 0) {
  auto result = route_template{x.text()};
  if (!is_text(result.source()))
    x.reject("a value of a map is one line without control characters");
  if (!result.unknown_name().empty())
    x.reject(fmt::format("{{{}}} is no name of a template", result.unknown_name()));
  if (group_count > 0 && has_substring(result.source(), "$1"))
    x.reject("write {1} for what the first parentheses match");
  if (result.highest_group() > group_count)
    x.reject(fmt::format(
      "{{{}}} needs a pattern of the map with these parentheses",
      result.highest_group()));
  return result;
}

void read_map_patterns(const toml_entry& x, value_map& to) {
  constexpr auto form = R"(patterns is a list of pairs: [['^/a/(.*)', "/b/{1}"]])";
  if (!x.is_list())
    x.reject(form);
  for (const auto& item : x.elements()) {
    if (!item.is_list() || item.elements().size() != 2)
      item.reject(form);
    const auto pair = item.elements();
    if (const auto why = check_no_delimiters(pair[0].text()))
      pair[0].reject(sentence_of(why));
    const auto pattern = pair[0].accept(text_pattern::compile(pair[0].text()));
    to.patterns.emplace_back(pattern, read_map_value(pair[1], pattern.group_count()));
  }
}

std::string read_map_key(const toml_entry& x, const std::string& subject) {
  const auto path = x.key().substr(0, path_bytes_in_key(subject, x.key()));
  if (path.find('?') != std::string::npos)
    x.reject_key(R"(a path has no query; write of = "{path}{?query}")");
  return lower_case(percent_decoded(path) + x.key().substr(path.size()));
}

value_map read_map(const toml_entry& x) {
  x.allow_only({"of", "exact", "patterns", "default", "volatile"});
  auto result = value_map{read_map_value(x.need("of"))};
  const auto& subject = result.subject.source();
  x.check(
    "of", subject.empty() || subject.find('{') != std::string::npos,
    R"(must be a template such as "{path}")");
  result.is_volatile = x.has("volatile") && x.need("volatile").truth();
  if (const auto exact = x.find("exact"))
    for (const auto& entry : exact->entries()) {
      if (check_no_delimiters(entry.key()))
        entry.reject_key("an expression belongs into patterns, without ~");
      if (!result.exact.emplace(read_map_key(entry, subject), read_map_value(entry))
             .second)
        entry.reject_key(
          "the map has this key twice, in another letter case or encoding");
    }
  if (const auto patterns = x.find("patterns"))
    read_map_patterns(*patterns, result);
  if (const auto otherwise = x.find("default"))
    result.otherwise = read_map_value(*otherwise);
  return result;
}

void check_maps_of(
  const route_template& text, const toml_entry& x, const front::rules& rules) {
  for (const auto& name : text.map_names())
    if (!rules.maps || !rules.maps->by_name.contains(name))
      x.reject(fmt::format("there is no table [maps.{}]", name));
}

/// Counts the look-ups that the value of a map can need, and rejects too many.
struct lookup_counter {
  const front::rules& rules;
  std::map<std::string, std::size_t> known{};

  std::size_t count(const std::string& name, const toml_entry& x, std::size_t depth = 0) {
    if (auto* found = find_or_null(known, name))
      return *found;
    const auto count_in = [&](const route_template& text) {
      check_maps_of(text, x, rules);
      auto sum = std::size_t{0};
      for (const auto& other : text.map_names())
        sum += depth < map_lookups_max ? count(other, x, depth + 1) : map_lookups_max;
      return sum;
    };
    const auto& map = rules.maps->by_name.at(name);
    auto most = count_in(map.otherwise);
    for (const auto& [_, value] : map.exact)
      most = std::max(most, count_in(value));
    for (const auto& [_, value] : map.patterns)
      most = std::max(most, count_in(value));
    const auto result = 1 + count_in(map.subject) + most;
    if (result > map_lookups_max)
      x.reject(fmt::format(
        "the map {} reads itself, or needs more than {} look-ups", name,
        map_lookups_max));
    return known[name] = result;
  }
};

std::vector<route_template> templates_of(const route& x, const front::rules& rules) {
  auto result = x.tries;
  result.insert(result.end(), {x.redirect, x.text.value_or(""), x.go_to, x.new_path});
  for (const auto* fields :
       {&x.request_fields, &x.response_fields, &x.add_response_fields,
        &x.add_success_fields, &x.rewrite_redirects.pairs, &x.cookie_path.pairs,
        &x.cookie_domain})
    for (const auto& field : *fields)
      result.push_back(field.value);
  for (const auto& [_, page] : x.error_pages)
    result.insert(result.end(), {page.go_to, page.redirect});
  for (const auto& name : x.named_limits)
    if (const auto& key = rules.limits.at(name).composed_key)
      result.push_back(key->text);
  if (x.cache)
    result.insert(result.end(), x.cache->tags.begin(), x.cache->tags.end());
  return result;
}

} // namespace

std::size_t path_bytes_in_key(std::string_view subject, std::string_view key) {
  static const auto url = *text_pattern::compile(
    R"(^([^{?]|\{(scheme|host|port|method)\})*\{path\}(\{\?query\}|\?\{query\})?$)");
  if (!url.matches(subject))
    return 0;
  return subject.ends_with("{path}") ? key.size() : std::min(key.find('?'), key.size());
}

void read_maps(const toml_entry& all, rules& to) {
  auto maps = value_maps{};
  for (const auto& x : all.entries()) {
    if (!is_token(x.key()))
      x.reject_key("the name of a map is one word, such as new_path");
    if (!maps.by_name.emplace(lower_case(x.key()), read_map(x)).second)
      x.reject_key("another map has this name in another letter case");
  }
  to.maps = std::make_shared<const value_maps>(std::move(maps));
  auto counter = lookup_counter{to};
  for (const auto& x : all.entries())
    counter.count(lower_case(x.key()), x);
}

void link_maps(front::route& route, const toml_entry& x, const front::rules& rules) {
  for (const auto& condition : route.conditions)
    check_maps_of(condition.subject, x, rules);
  for (auto& text : templates_of(route, rules)) {
    check_maps_of(text, x, rules);
    if (!text.map_names().empty())
      route.mapped_templates.push_back(std::move(text));
  }
}

} // namespace troupe::router::front
