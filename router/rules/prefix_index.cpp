#include "router/rules/prefix_index.hpp"

#include <algorithm>
#include <functional>

namespace troupe::router {

prefix_index::prefix_index(const prefixes& all) {
  entries_.reserve(all.size());
  for (const auto& [text, numbers] : all)
    entries_.push_back({text, numbers, last_of(text)});
}

// The texts that begin like x are next to each other. So of all texts up to x, the last one
// begins like x at least as far as any other. Where it goes on differently, a shorter one may
// still fit.
std::size_t prefix_index::last_of(std::string_view text) const {
  const auto next
    = std::ranges::upper_bound(entries_, text, std::less<>{}, [](const entry& x) {
        return std::string_view{x.text};
      });
  if (next == entries_.begin())
    return none;
  auto result = static_cast<std::size_t>(next - entries_.begin()) - 1;
  while (result != none && !text.starts_with(entries_[result].text))
    result = entries_[result].shorter;
  return result;
}

} // namespace troupe::router
