#include "apps/lab/run/determinism.hpp"

#include "actors/base/text.hpp"
#include "apps/lab/plan/memory_file.hpp"
#include "apps/lab/run/seed_runner.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

expected<std::vector<std::string>>
events_of_run(const simulator& what, const sim_request& request) {
  const auto file = memory_file::make();
  if (!file)
    return file.error();
  if (const auto result = run_seed(what, request, file->path()); !result)
    return result.error();
  return split(file->text(), '\n');
}

/// Empty if these two runs happen to be equal.
expected<std::string>
first_difference(const simulator& what, const sim_request& request) {
  const auto one = events_of_run(what, request);
  if (!one)
    return one.error();
  const auto other = events_of_run(what, request);
  if (!other)
    return other.error();
  const auto [x, y] = std::ranges::mismatch(*one, *other);
  if (x == one->end() || y == other->end())
    return std::string{};
  return fmt::format("\n  The first events that differ:\n    {}\n    {}", *x, *y);
}

} // namespace

error examine_determinism(
  const simulator& what, const sim_request& request, sim_result& first) {
  const auto is_known
    = [](const std::string& x) { return x.starts_with(determinism_prefix); };
  if (std::ranges::none_of(first.violations, is_known)) {
    const auto again = run_seed(what, request);
    if (!again)
      return again.error();
    if (again->hash == first.hash)
      return {};
    first.violations.push_back(fmt::format(
      "{}a second run of the seed differs, so this failure may not repeat",
      determinism_prefix));
  }
  const auto difference = first_difference(what, request);
  if (!difference)
    return difference.error();
  *std::ranges::find_if(first.violations, is_known)
    += *difference
       + "\n  Services and workloads must use now() and random() instead of the system's "
         "clock and\n  random numbers. They must not depend on threads, files, addresses, or "
         "the order in a\n  Protobuf map.";
  return {};
}

} // namespace troupe::lab
