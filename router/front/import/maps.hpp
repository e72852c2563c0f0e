/// Imports each `map` of nginx as a lookup table `[maps.NAME]` of the load balancer's routes file.
#pragma once

#include "router/front/import/draft.hpp"
#include "router/front/import/syntax.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front::nginx {

struct import_context;

/// One table to write. Its values are *patterns*: texts with placeholders (values.hpp).
struct map_draft {
  std::string of{};                                            ///< The value to look up.
  std::string otherwise{};                                     ///< The default result.
  std::map<std::string, std::string> exact{};                  ///< Key -> result.
  std::vector<std::pair<std::string, std::string>> patterns{}; ///< Regex and result.
  bool is_volatile = true; ///< As nginx's `volatile`: the result is not cached.
};

struct map_source { ///< One `map` block of nginx.
  const directive* block = nullptr;
  std::set<std::string> variables{}; ///< The variables in its values.

  /// The directives that read it before a request may go on to another path. nginx then keeps
  /// the first value. Empty with `volatile`.
  std::set<const directive*> early_readers{};
};

class map_list {
public:
  /// Returns the map that defines the variable `name` (in lower case), or null.
  [[nodiscard]] const map_source* find(import_context& context, const std::string& name);

  /// Translates `map`, and returns the placeholder for its result. `inputs` has the values of
  /// `map.variables`, and under "" the value to look up.
  [[nodiscard]] std::string use(
    import_context& context, const map_source& map,
    const std::map<std::string, std::string>& inputs);

  /// Adds a table and returns its placeholder, the same for equal maps with the same name.
  [[nodiscard]] std::string
  add(const directive& origin, const std::string& name, const map_draft& x);

  /// Returns the possible values if `pattern` is a map of constants; otherwise none.
  [[nodiscard]] std::vector<std::string> values_of(const std::string& pattern) const;

  /// If `pattern` is a map of URLs, fills `urls` and returns the placeholder of a map to indexes.
  /// These index `urls`. For any other pattern, it returns an empty text.
  [[nodiscard]] std::string number_urls(
    const directive& origin, const std::string& pattern, std::vector<std::string>& urls);

  void write(routes_text& into) const; ///< Appends all tables as TOML. Call it last.

private:
  std::map<std::string, map_source> sources_;
  std::map<std::pair<const directive*, std::map<std::string, std::string>>, std::string>
    uses_;
  std::map<std::string, std::map<std::string, std::string>> added_; // By name and lines.
  std::map<std::string, std::vector<std::string>> values_;
  std::map<std::string, map_draft> of_urls_;
  std::vector<std::pair<const directive*, std::string>> tables_;
};

} // namespace troupe::router::front::nginx
