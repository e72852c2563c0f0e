/// Imports nginx's `upstream` and `proxy_pass` as the load balancer's *groups* of backend servers.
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

struct group_request {       ///< The group that one `proxy_pass` needs.
  const directive* by;       ///< The `proxy_pass`.
  const directive* upstream; ///< Null if `proxy_pass` names an address.
  std::string address;       ///< That address, or the name of the upstream.
  bool has_tls;
  std::string lines; ///< TOML for settings of nginx's location that a group has here.
  bool keeps_connections = false; ///< Whether the location allows backend keep-alive.
};

class group_list {
public:
  /// Finds or creates the group, and returns its name. An upstream becomes several groups if its
  /// locations differ in deadlines or TLS. Reports differences from nginx in `verdicts`.
  [[nodiscard]] std::string add(const group_request& wanted, verdict_table& verdicts);

  void write(routes_text& into) const; ///< Appends all groups as TOML. Call it last.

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
