#include "apps/lab/plan/mark_tally.hpp"

namespace troupe::lab {

std::set<std::string_view> all_marks() {
  auto result = std::set<std::string_view>{};
  for (const auto* x = mark_site::first(); x != nullptr; x = x->next())
    result.insert(x->name());
  return result;
}

} // namespace troupe::lab
