#include "router/rules/glob.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::router {

// If both have a star, a text can have all their middle parts. So only the two ends decide.
bool globs_overlap(std::string_view a, std::string_view b) {
  if (!has_substring(a, "*"))
    return glob_matches(b, a);
  if (!has_substring(b, "*"))
    return glob_matches(a, b);
  const auto front = std::min(a.find('*'), b.find('*'));
  const auto back = std::min(a.size() - a.rfind('*'), b.size() - b.rfind('*')) - 1;
  return a.starts_with(b.substr(0, front)) && a.ends_with(b.substr(b.size() - back));
}

} // namespace troupe::router
