/// Symbolic execution for the import of nginx: turns its step-by-step logic into routes with
/// conditions. The translation follows an unknown request, and asks `choices` for each fact about
/// it. `explore` repeats that until each question has had both answers. Each run is one *way*.
#pragma once

#include "router/front/import/draft.hpp"
#include "router/front/import/expression.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front::nginx {

struct condition {
  std::string subject; ///< What is tested: a text with placeholders for request parts.
  std::string regex;
  std::vector<std::string> values{}; ///< If not empty: all texts that `regex` matches.
  bool holds = true;                 ///< False: `subject` must not match.

  friend bool operator==(const condition&, const condition&) = default;
};

class choices {
public:
  /// Whether `subject` matches on this way. Forks, unless earlier answers imply the result.
  /// `values` is as in `condition`; it lets this answer imply those of other tests of `subject`.
  [[nodiscard]] bool decide(
    const std::string& subject, const expression& test,
    const std::vector<std::string>& values = {});

  /// Returns the first index below `count` that passes `test`, or `count`. Skips those that have
  /// failed with the same answers before, so all ways through a list take linear time.
  /// @pre a way uses `list` (an address that identifies the list) once. `test` depends only on the
  /// answers, and all its failures have the same effect.
  [[nodiscard]] std::size_t first_of(
    const void* list, std::size_t count, const std::function<bool(std::size_t)>& test);

private:
  friend class explorer;

  /// The last item of a list that has failed.
  struct bookmark {
    std::size_t index = 0;
    std::size_t position = 0; ///< `position_` before it.
  };

  /// The answers from `size` on will change.
  void cut_trail(std::size_t size);
  void add_to_trail(condition x);

  std::vector<condition> trail_;
  // By subject and regex.
  std::map<std::pair<std::string, std::string>, std::size_t> places_;
  std::vector<std::size_t> with_values_; // Only these tell about other expressions.
  std::map<const void*, bookmark> bookmarks_;
  std::map<const void*, std::size_t> list_sizes_; // As far as they were tried.
  std::size_t item_count_ = 0;                    // Their sum.
  std::size_t position_ = 0;
};

struct branch {
  std::vector<condition> conditions;
  route_draft route;

  friend bool operator==(const branch&, const branch&) = default;
};

struct branch_list {
  std::deque<branch> branches{}; ///< The first one whose conditions hold applies.
  bool is_complete = false;      ///< Whether one applies to each request.

  friend bool operator==(const branch_list&, const branch_list&) = default;
};

/// Runs `follow` for each *way* (combination of answers), and returns the routes; none if there are
/// more ways than 1,000 plus the items tried by `first_of`, or than 20,000. `follow` returns none
/// if the request needs no route.
[[nodiscard]] std::optional<branch_list>
explore(const std::function<std::optional<route_draft>(choices&)>& follow);

/// Returns the conditions as TOML lines of a route. `when_path` is a regex for the path, or empty.
[[nodiscard]] std::string
condition_lines(const std::vector<condition>& conditions, const std::string& when_path);

} // namespace troupe::router::front::nginx
