/// Imports nginx's `allow` and `deny` (first match wins) as lists in which the longest prefix wins.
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

/// Returns the lists that apply in `block`, and reports each directive in `verdicts`. Drops a
/// network that lies within an earlier one, so the first match is also the longest prefix.
[[nodiscard]] access_lists
access_lists_of(const directive& block, verdict_table& verdicts);

/// Whether `text` is an IP address or a CIDR network that does not span both IPv4 and IPv6.
[[nodiscard]] bool is_network(const std::string& text);

} // namespace troupe::router::front::nginx
