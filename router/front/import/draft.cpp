#include "router/front/import/draft.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

/// The lines with which a route returns to the default of an option.
std::string default_lines(const std::string& key) {
  constexpr auto defaults = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"accel_redirect", "true"},
    {"allow", "[]\ndeny = []"},
    {"allow_suffices", "false"},
    {"attempts_max", "3"},
    {"body_max", "\"0 B\""},
    {"buffer_request", "true"},
    {"buffer_response", "true"},
    {"charset", "\"\""},
    {"cookie_path", "true"},
    {"expires", "\"off\""},
    {"gzip", "true"},
    {"index", "[\"index.html\"]"},
    {"limits", "[]"},
    {"passwords", "\"\""},
    {"precompressed", "true"},
    {"replace_errors", "false"},
    {"retry_statuses", "[]"},
    {"retry_unsafe", "false"},
    {"rewrite_redirects", "true"},
    {"slash_redirect", "true"},
  });
  const auto found
    = std::ranges::find_if(defaults, [&](const auto& x) { return x.first == key; });
  TROUPE_ASSERT(found != defaults.end());
  return toml_line(key, found->second);
}

/// The lines of an option that the site should have, so that the file is shortest.
std::string shared_lines(const std::string& key, const std::vector<route_draft>& routes) {
  auto counts = std::map<std::string, std::size_t>{};
  for (const auto& x : routes)
    if (auto* found = find_or_null(x.options, key))
      ++counts[*found];
  auto result = std::string{};
  auto saved_most = counts.contains("") ? counts[""] * default_lines(key).size() : 0;
  for (const auto& [lines, count] : counts) {
    // The table of a site would be merged into those of its routes.
    const auto saved = !has_substring(lines, "= {") ? (count - 1) * lines.size() : 0;
    if (saved > saved_most) {
      saved_most = saved;
      result = lines;
    }
  }
  return result;
}

std::string take_shared_options(std::vector<route_draft>& routes) {
  auto keys = std::set<std::string>{};
  for (const auto& x : routes)
    for (const auto& option : x.options)
      keys.insert(option.first);
  auto result = std::string{};
  for (const auto& key : keys) {
    const auto shared = shared_lines(key, routes);
    result += shared;
    for (auto& x : routes)
      if (const auto own = x.options.find(key); own == x.options.end())
        continue;
      else if (own->second == shared)
        x.options.erase(own);
      else if (own->second.empty())
        own->second = default_lines(key);
  }
  return result;
}

/// The site gets only names that all routes have, unless they can remove an entry with `[]`.
toml_entries
take_shared_entries(const std::vector<toml_entries*>& tables, bool has_lists) {
  auto counts = std::map<std::string, std::map<std::string, std::size_t>>{};
  for (const auto* table : tables)
    for (const auto& [name, value] : *table)
      ++counts[name][value];
  auto result = toml_entries{};
  for (const auto& [name, values] : counts) {
    auto users = std::size_t{0};
    auto most = values.begin();
    for (auto x = values.begin(); x != values.end(); ++x) {
      users += x->second;
      most = x->second > most->second ? x : most;
    }
    const auto others = tables.size() - users;
    if (most->second < 2 + others || (others > 0 && !has_lists))
      continue;
    result[name] = most->first;
    for (auto* table : tables)
      if (table->try_emplace(name, "[]").first->second == most->first)
        table->erase(name);
  }
  return result;
}

std::string table_line(const std::string& key, const toml_entries& entries) {
  return entries.empty() ? "" : toml_line(key, toml_table(entries));
}

std::string take_shared_tables(std::vector<route_draft>& routes) {
  auto tables = std::map<std::string, std::vector<toml_entries*>>{};
  for (auto& x : routes)
    for (auto& [key, entries] : x.tables)
      tables[key].push_back(&entries);
  auto result = std::string{};
  for (const auto& [key, users] : tables)
    result += table_line(key, take_shared_entries(users, key.starts_with("add_")));
  return result;
}

} // namespace

std::string toml_line(std::string_view key, std::string_view value) {
  return fmt::format("{} = {}\n", key, value);
}

route_draft closed_route(const directive& origin) {
  auto result = route_draft{.origin = &origin, .answer = "status = 503 # refused\n"};
  result.tables["error_pages"];
  return result;
}

void routes_text::append(const directive* origin, std::string_view lines) {
  text_ += lines;
  origins_.insert(origins_.end(), std::ranges::count(lines, '\n'), origin);
}

void routes_text::append_site(
  const directive& server, const std::string& head, std::vector<route_draft> routes) {
  append(&server, fmt::format("\n[[sites]] # {}\n{}", server.place(), head));
  append(&server, take_shared_options(routes));
  append(&server, take_shared_tables(routes));
  for (const auto& x : routes) {
    append(x.origin, fmt::format("\n[[sites.routes]] # {}\n", x.origin->place()));
    append(x.origin, x.selection + x.answer);
    for (const auto& option : x.options)
      append(x.origin, option.second);
    for (const auto& [key, entries] : x.tables)
      append(x.origin, table_line(key, entries));
  }
}

const directive* routes_text::origin_of(std::size_t line) const {
  return line >= 1 && line <= origins_.size() ? origins_[line - 1] : nullptr;
}

} // namespace troupe::router::front::nginx
