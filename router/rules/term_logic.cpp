#include "router/rules/term_logic.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

using kind = condition_value::kind;

bool is_anything(const condition_value& x) {
  return x.what == kind::glob && x.text.find_first_not_of('*') == std::string::npos;
}

// Whether `a` matches all that `b` matches.
bool covers(const condition_value& a, const condition_value& b) {
  if (a == b || is_anything(a))
    return true;
  if (a.what == kind::reference)
    return false;
  if (b.what == kind::literal)
    return a.matches(b.text);
  if (a.what == kind::range && b.what == kind::range)
    return a.numbers.low <= b.numbers.low && b.numbers.high <= a.numbers.high;
  return a.what == kind::glob && b.what == kind::glob && glob_covers(a.text, b.text);
}

// Whether some value may match both.
bool may_overlap(const condition_value& a, const condition_value& b) {
  if (a.what == kind::reference || b.what == kind::reference)
    return true;
  if (a.what == kind::literal)
    return b.matches(a.text);
  if (b.what == kind::literal)
    return a.matches(b.text);
  if (a.what == kind::range && b.what == kind::range)
    return a.numbers.low <= b.numbers.high && b.numbers.low <= a.numbers.high;
  if (a.what == kind::network && b.what == kind::network) // Then one contains the other.
    return a.matches(b.text.substr(0, b.text.find('/')))
           || b.matches(a.text.substr(0, a.text.find('/')));
  return a.what != kind::glob || b.what != kind::glob || globs_overlap(a.text, b.text);
}

using values = std::vector<condition_value>;

bool all_covered(const values& these, const values& by) {
  return std::all_of(these.begin(), these.end(), [&](const auto& x) {
    return std::any_of(
      by.begin(), by.end(), [&](const auto& other) { return covers(other, x); });
  });
}

bool none_overlaps(const values& a, const values& b) {
  return std::none_of(a.begin(), a.end(), [&](const auto& x) {
    return std::any_of(
      b.begin(), b.end(), [&](const auto& other) { return may_overlap(x, other); });
  });
}

bool term_implies(const condition_term& b, const condition_term& a) {
  if (b.key != a.key)
    return false;
  if (b.negated)
    return a.negated && all_covered(a.values, b.values);
  return a.negated ? none_overlaps(a.values, b.values) : all_covered(b.values, a.values);
}

bool exclude(const condition_term& a, const condition_term& b) {
  if (a.key != b.key || (a.negated && b.negated))
    return false;
  if (a.negated != b.negated)
    return a.negated ? all_covered(b.values, a.values) : all_covered(a.values, b.values);
  return none_overlaps(a.values, b.values);
}

} // namespace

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

// A star of `b` is a letter here that only a star of `a` can match.
bool glob_covers(std::string_view a, std::string_view b) { return glob_matches(a, b); }

bool implies(const std::vector<condition_term>& b, const std::vector<condition_term>& a) {
  return std::all_of(a.begin(), a.end(), [&](const auto& x) {
    return std::any_of(
      b.begin(), b.end(), [&](const auto& other) { return term_implies(other, x); });
  });
}

std::optional<std::pair<condition_term, condition_term>>
exclusive(const std::vector<condition_term>& a, const std::vector<condition_term>& b) {
  for (const auto& x : a)
    for (const auto& y : b)
      if (exclude(x, y))
        return std::pair{x, y};
  return std::nullopt;
}

} // namespace troupe::router
