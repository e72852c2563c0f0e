/// Translates nginx's `upstream` blocks and the addresses in `proxy_pass` into groups of servers.
#pragma once

#include "router/front/import/draft.hpp"
#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front::nginx {

struct group_request {
  const directive* by;       ///< The `proxy_pass`.
  const directive* upstream; ///< Null if it names an address.
  std::string address;       ///< Or the name of the upstream.
  bool has_tls;
  std::string lines; ///< Settings that a location has in nginx, and a group has here.
  bool keeps_connections = false;
};

class group_list {
public:
  /// Returns the name of the group. An upstream becomes several groups if its locations differ
  /// in deadlines or TLS.
  [[nodiscard]] std::string add(const group_request& wanted, verdict_table& verdicts);

  void write(routes_text& into) const;

private:
  struct group {
    std::string name;
    const directive* origin;
    std::string lines;
    std::uint64_t kept_connections_max;
  };

  [[nodiscard]] group make(const group_request& wanted, verdict_table& verdicts) const;

  std::vector<group> groups_;
  std::map<std::pair<std::string, std::string>, std::size_t> places_;
};

} // namespace troupe::router::front::nginx
