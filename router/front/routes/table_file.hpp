/// Readers for the TOML tables of the load balancer's routes file. `parse_front_rules` calls them.
/// Each rejects a mistake through `toml_entry::reject`, which throws. Read maps, limits and rooms
/// before calling `check_named_limits`, then `link_maps`, and `check_room` for each route.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/toml/reader.hpp"
#include "router/front/routes/group.hpp"
#include "router/front/routes/route.hpp"
#include "router/front/routes/rules.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::front {

/// Rejects the entry `x`, whose key is none of the `known` ones.
[[noreturn]] inline void
reject_unknown(const toml_entry& x, const toml_entry::names& known) {
  x.reject_key(unknown_key(x.key(), known, ""));
}

/// Reads the settings `keys` from a table; absent ones keep the value of `initial`. `other` takes
/// the remaining entries and returns whether it knows them. `other_keys` names those for errors.
template <class Config, class Other>
Config read_table(
  const toml_entry& from, const std::vector<config_key>& keys,
  std::vector<std::string> other_keys, Other other, Config initial = {}) {
  auto result = config_set{};
  result.of<Config>() = std::move(initial);
  for (const auto& x : from.entries()) {
    const auto name = x.key();
    const auto found = std::ranges::find(keys, name, &config_key::name);
    if (found == keys.end()) {
      if (other(x))
        continue;
      for (const auto& key : keys)
        other_keys.emplace_back(key.name);
      reject_unknown(x, other_keys);
    }
    auto wrong = read_setting(*found, result, x.setting(found->kind, name));
    if (!wrong && found->check)
      wrong = found->check(result);
    if (wrong)
      x.reject(sentence_of(wrong));
  }
  return result.of<Config>();
}

/// Collects *doubts*: likely mistakes that must still load, as an earlier release accepted them.
class doubt_list {
public:
  /// Rejects each doubt at once. For sites (virtual hosts), which no earlier release has accepted.
  doubt_list() = default;

  /// Appends to `rules::doubts`.
  explicit doubt_list(std::vector<std::string>& all) : all_{&all} {}

  [[nodiscard]] bool is_for_site() const { return all_ == nullptr; }

  /// Unless `good`, reports `sentence` at the entry `name` of `table`.
  void expect(
    bool good, const toml_entry& table, std::string_view name,
    const std::string& sentence) const;

private:
  std::vector<std::string>* all_ = nullptr;
};

/// Reads the route table `x`. `inherited` supplies the values of the keys that `x` lacks.
[[nodiscard]] route
read_route(const toml_entry& x, route inherited, const doubt_list& doubts);

/// Returns what the routes of the site `x` inherit. Leaves out `own_keys`.
[[nodiscard]] route
read_inherited(const toml_entry& x, route defaults, const toml_entry::names& own_keys);

/// Adds the pages of a table to `result`, or replaces them there.
void read_error_pages(const toml_entry& x, error_pages& result);

/// The elements of a list, or a single value itself.
[[nodiscard]] std::vector<toml_entry> items_of(const toml_entry& x);

// Finds conflicting keys and implausible values in `route`, which was read from the table `x`.
void check_route(
  const front::route& route, const toml_entry& x, const doubt_list& doubts);

/// Checks only the keys that a site can have.
void check_inherited(
  const front::route& route, const toml_entry& x, const doubt_list& doubts);

/// Returns why no request can have this host, or an empty text. `in_site` allows "www.*".
[[nodiscard]] std::string host_problem(const std::string& host, bool in_site);

/// "routes.toml:12", the line of the table's header.
[[nodiscard]] std::string origin_of_table(const toml_entry& x);

// Reads a table [groups.NAME]. Appends likely mistakes to `doubts` (`rules::doubts`).
[[nodiscard]] group_config
read_group(const toml_entry& x, std::vector<std::string>& doubts);

// Reads the tables [maps.NAME], which are look-up tables like `map` in nginx.
void read_maps(const toml_entry& all, rules& to);

/// Rejects `x`, the table of a route, if a template of the route or of its limits reads a map that
/// `rules` lack. Sets `mapped_templates`.
void link_maps(front::route& route, const toml_entry& x, const front::rules& rules);

/// Returns how many leading bytes of a map's exact `key` precede the URL's query, and so are
/// percent-decoded. 0 unless the template `subject` has {path}, and otherwise only parts of a URL.
[[nodiscard]] std::size_t
path_bytes_in_key(std::string_view subject, std::string_view key);

// Reads the tables [limits.NAME], which define rate and concurrency limits.
void read_limit_rules(const toml_entry& all, rules& to);

/// Reads the key `limits` of a route or a site. On entry, `to` has the inherited values.
void read_named_limits(const toml_entry& x, route& to);

/// Rejects the table `x` of a route that names an unknown limit. Turns the route's `rate_max`,
/// `burst_max` and `active_max` into a further limit of `rules`.
void check_named_limits(front::route& route, const toml_entry& x, front::rules& rules);

// Reads the tables [rooms.NAME], which define waiting rooms.
void read_room_rules(const toml_entry& all, rules& to);

/// Reads the key `room` of a route or a site. On entry, `to` has the inherited values.
void read_room(const toml_entry& x, route& to);

/// Adds the room that the table `x` of a route or a site describes in place. Rejects a route
/// that names an unknown room.
void check_room(const front::route& route, const toml_entry& x, front::rules& rules);

// Reads the key `cache` of a route or a site. On entry, `to` has the inherited values.
void read_cache(const toml_entry& x, route& to);

/// Sets `cache_rule::version`, so changed routes miss old cached pages. `root` is the whole file.
void set_cache_versions(const toml_entry& root, std::vector<route>& routes);

} // namespace troupe::router::front
