#include "router/rules/glob.hpp"

#include <cstddef>
#include <vector>

namespace troupe::router {

// Row i says for each j whether the rests a[i..] and b[j..] overlap; from the last to the first.
bool globs_overlap(std::string_view a, std::string_view b) {
  auto below = std::vector<bool>(b.size() + 1);
  auto row = std::vector<bool>(b.size() + 1);
  for (auto i = a.size() + 1; i-- > 0;) {
    for (auto j = b.size() + 1; j-- > 0;) {
      const auto star_a = i < a.size() && a[i] == '*';
      const auto star_b = j < b.size() && b[j] == '*';
      if (i == a.size() && j == b.size())
        row[j] = true;
      else if (star_a || star_b)
        row[j] = (star_a && below[j]) || (star_b && row[j + 1])
                 || (star_a && j < b.size() && row[j + 1])
                 || (star_b && i < a.size() && below[j]);
      else
        row[j] = i < a.size() && j < b.size() && a[i] == b[j] && below[j + 1];
    }
    below.swap(row);
  }
  return below[0];
}

} // namespace troupe::router
