#include "apps/lab/cores/key_histories.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/check/replication_checker.hpp"

#include <algorithm>

namespace troupe::lab {

namespace {

constexpr auto operations_max = std::size_t{60};
// An operation with an unknown result overlaps all later ones.
constexpr auto unknown_max = 6;

constexpr auto long_search_steps = std::size_t{100'000'000};

} // namespace

bool key_histories::is_full(const std::string& key) const {
  const auto* found = find_or_null(seen_, key);
  if (found == nullptr)
    return false;
  const auto unknown = std::ranges::count_if(
    *found, [](const register_operation& x) { return !x.returned; });
  return found->size() >= operations_max || unknown >= unknown_max;
}

void key_histories::check(const std::function<void(const std::string&)>& count) const {
  auto undecided = std::size_t{0};
  for (const auto& [key, operations] : seen_) {
    auto found = check_linearizable(operations);
    if (found.what == verdict::undecided) // One in 400,000 needs more time.
      found = check_linearizable(operations, long_search_steps);
    if (found.what == verdict::violated)
      throw property_violated{
        "I10: the history of " + key + " is not linearizable\n" + found.report
        + refused_writes(key)};
    undecided += found.what == verdict::undecided ? 1 : 0;
    count(found.what == verdict::undecided ? "histories undecided" : "histories judged");
  }
  if (too_many_undecided(undecided, seen_.size()))
    throw property_violated{"I10: too many histories are too long to be judged"};
}

std::string key_histories::refused_writes(const std::string& key) const {
  auto result = std::string{};
  const auto add = [&](const history& operations) {
    for (const auto& x : operations)
      if (!x.succeeded)
        result += "  " + describe(x) + "\n";
  };
  if (const auto found = refused_.find(key); found != refused_.end())
    add(found->second);
  add(seen_.at(key)); // Compare-and-sets that found another value.
  return result.empty() ? result : "refused, and so without effect:\n" + result;
}

} // namespace troupe::lab
