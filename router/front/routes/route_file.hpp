/// Reads a table [[routes]] of the routes file, and the keys that a site passes on to its routes.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/route.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// Takes what cannot be what was meant.
class doubt_list {
public:
  /// No release has accepted a site, so each doubt in one is a mistake.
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

/// `inherited` has the values of the keys that `x` lacks. Rejects a mistake, as `toml_entry` does.
[[nodiscard]] route
read_route(const toml_entry& x, route inherited, const doubt_list& doubts);

/// Returns what the routes of the site `x` inherit. Leaves out `own_keys`.
[[nodiscard]] route
read_inherited(const toml_entry& x, route defaults, const toml_entry::names& own_keys);

/// Adds the pages of a table to `result`, or replaces them there.
void read_error_pages(const toml_entry& x, error_pages& result);

/// The elements of a list, or a single value itself.
[[nodiscard]] std::vector<toml_entry> items_of(const toml_entry& x);

} // namespace troupe::router::front
