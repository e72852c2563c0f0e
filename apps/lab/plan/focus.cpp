#include "apps/lab/plan/focus.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"

#include <set>

#include <fmt/format.h>

namespace troupe::lab {

focus focus_of_seed(const std::vector<std::string>& rotation, std::uint64_t seed) {
  const auto& first = rotation[(seed + rotation.size() - 1) % rotation.size()];
  if (first == no_focus_name)
    return {};
  auto random = random_source{seed ^ 0x666f637573};
  const auto& second = rotation[random.below(rotation.size())];
  if (second == first || second == no_focus_name || !random.chance(0.4))
    return {first};
  return {first, second};
}

expected<focus>
parse_focus(std::string_view text, const std::vector<std::string>& rotation) {
  if (text == no_focus_name)
    return focus{};
  auto known = std::set(rotation.begin(), rotation.end());
  known.erase(std::string{no_focus_name});
  auto result = focus{};
  for (const auto& word : split(text, ',')) {
    if (word == no_focus_name)
      return fail(
        ec::invalid_argument,
        fmt::format(
          "'none' must stand alone; or write one or two of {}", fmt::join(known, ", ")));
    if (!known.contains(word))
      return fail(
        ec::invalid_argument,
        fmt::format(
          "'{}' is no feature of this simulation; write none, or one or two of {}", word,
          fmt::join(known, ", ")));
    if (!has_element(result, word))
      result.push_back(word);
  }
  if (result.size() > 2)
    return fail(
      ec::invalid_argument,
      "a focus has one or two features; omit --focus to take all in turn");
  return result;
}

std::string print_focus(const focus& x) {
  return x.empty() ? std::string{no_focus_name} : join(x, ",");
}

} // namespace troupe::lab
