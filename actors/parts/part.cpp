#include "actors/parts/part.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <set>

namespace troupe::parts {

error not_joined() {
  return fail(
    ec::wrong_state,
    "this node has not joined its cluster yet; try again when its status is ready");
}

std::vector<part> in_start_order(std::vector<part> parts) {
  auto result = std::vector<part>{};
  auto started = std::set<std::string_view>{};
  while (!parts.empty()) {
    const auto documents_wait
      = std::ranges::any_of(parts, [](const part& x) { return !x.documents.empty(); });
    const auto next = std::ranges::find_if(parts, [&](const part& x) {
      if (x.serves_documents && documents_wait)
        return false;
      return std::ranges::all_of(
        x.needs, [&started](std::string_view need) { return started.contains(need); });
    });
    TROUPE_ASSERT(next != parts.end() && "a part needs one that is missing, or itself");
    started.insert(next->name);
    result.push_back(std::move(*next));
    parts.erase(next);
  }
  return result;
}

} // namespace troupe::parts
