/// Turns the ordered `allow` and `deny` of nginx into lists in which the smallest network wins.
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

#include <string>
#include <vector>

namespace troupe::router::front::nginx {

struct access_lists {
  std::vector<std::string> allow;
  std::vector<std::string> deny;
  bool covers_all = false; ///< Whether one of the lists has "all".
};

/// The lists that apply in `block`. An entry within an earlier one is dropped. Of the remaining
/// entries that have a client, the first one is then the smallest.
[[nodiscard]] access_lists
access_lists_of(const directive& block, verdict_table& verdicts);

/// Whether `text` is an IP address, or a network of only one family.
[[nodiscard]] bool is_network(const std::string& text);

} // namespace troupe::router::front::nginx
