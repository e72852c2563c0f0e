#include "apps/lab/plan/fault_plan.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::lab {

fault_kinds draw_subset(const fault_kinds& kinds, random_source& random) {
  auto result = fault_kinds{};
  std::ranges::copy_if(
    kinds, std::back_inserter(result), [&](const auto&) { return random.chance(0.5); });
  if (result.empty() && !kinds.empty())
    result.push_back(kinds[random.below(kinds.size())]);
  return result;
}

fault_plan draw_plan(const fault_mix& mix, random_source& random) {
  auto result = fault_plan{};
  if (mix.kinds.empty())
    return result;
  for (auto at = duration{};;) {
    at += random.between(mix.between_min, mix.between_max);
    if (at >= mix.length)
      return result;
    const auto kind = mix.kinds[random.below(mix.kinds.size())];
    result.push_back(
      {.number = result.size() + 1, .at = at, .kind = kind, .seed = random()});
  }
}

fault_plan keep(const fault_plan& plan, const std::set<std::size_t>& kept) {
  auto result = fault_plan{};
  std::ranges::copy_if(plan, std::back_inserter(result), [&](const auto& x) {
    return kept.contains(x.number);
  });
  return result;
}

std::string to_string(const planned_fault& x) {
  auto result = "#" + std::to_string(x.number) + " at " + seconds_text(x.at) + ": ";
  result += to_string(x.kind);
  if (x.value)
    result += " by " + seconds_text(*x.value);
  if (x.target)
    result += " of " + *x.target;
  if (x.length)
    result += " for " + seconds_text(*x.length);
  if (x.awaits_mark)
    result += ", at a mark";
  return result;
}

} // namespace troupe::lab
