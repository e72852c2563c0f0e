/// Helpers for the output of admin shell commands: sorting rows, and messages for empty lists.
#pragma once

#include "actors/base/nearest.hpp"
#include "actors/parts/readable.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <vector>

namespace troupe::parts {

/// Sort key of several texts, each compared in natural order (n2 before n10).
struct natural_key {
  std::vector<std::string> texts;

  bool operator<(const natural_key& other) const {
    return std::ranges::lexicographical_compare(texts, other.texts, natural_less);
  }
};

/// Returns the elements for which `wanted` is true, sorted by `key_of`. So the output
/// does not depend on the order in the reply.
template <class Rows, class Wanted, class KeyOf>
[[nodiscard]] auto sorted_rows(const Rows& rows, Wanted wanted, KeyOf key_of) {
  auto result = std::vector<typename Rows::value_type>{};
  std::copy_if(rows.begin(), rows.end(), std::back_inserter(result), wanted);
  std::stable_sort(result.begin(), result.end(), [&](const auto& a, const auto& b) {
    return key_of(a) < key_of(b);
  });
  return result;
}

/// Returns the message for an empty list: "no `what` `of` `wanted`", with a similar name of `known`
/// as a hint: "no provider of x; did you mean y?". If `wanted` is empty: "no providers".
[[nodiscard]] inline std::string none_of(
  const std::string& what, const std::string& of, const std::string& wanted,
  const std::set<std::string>& known) {
  if (wanted.empty())
    return "no " + what + "s";
  const auto guess
    = nearest(wanted, std::vector<std::string>{known.begin(), known.end()});
  const auto hint
    = guess.empty() || guess == wanted ? "" : "; did you mean " + guess + "?";
  return "no " + what + " " + of + " " + wanted + hint;
}

} // namespace troupe::parts
