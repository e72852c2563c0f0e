#include "router/rules/explanation.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::router {

std::string explanation::text() const {
  auto width = std::size_t{0};
  for (const auto& x : steps_)
    width = std::max(width, x.subject.size());
  auto result = std::string{};
  for (const auto& x : steps_)
    result += x.subject + std::string(width - x.subject.size() + 2, ' ') + x.text + '\n';
  return result;
}

} // namespace troupe::router
