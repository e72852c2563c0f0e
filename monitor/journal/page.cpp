#include "monitor/journal/page.hpp"

#include <set>
#include <string_view>
#include <utility>

namespace troupe::monitor {

std::vector<journal_page> with_events(
  const journal_page& previous, journal_page current,
  const std::vector<journal_event>& events) {
  auto known = std::set<std::string>{};
  for (const auto* page : {&previous, &std::as_const(current)})
    for (const auto& x : page->events)
      known.insert(x.id);
  const auto before = known.size();
  auto result = std::vector{std::move(current)};
  for (const auto& x : events) {
    if (!known.insert(x.id).second)
      continue;
    if (result.back().events.size() >= journal_page::events_max)
      result.push_back({result.back().number + 1, {}});
    result.back().events.push_back(x);
  }
  if (known.size() == before)
    result.clear();
  return result;
}

} // namespace troupe::monitor
