/// Imports the zones of nginx's `limit_req` and `limit_conn` as the load balancer's named limits.
#pragma once

#include "router/front/import/draft.hpp"
#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router::front::nginx {

class symbolic_request;
struct import_context;

class limit_list {
public:
  /// Records the limits that apply in `block`, and returns their names. `request` evaluates keys.
  [[nodiscard]] std::vector<std::string>
  add(symbolic_request& request, const directive& block);

  /// Appends all limits as TOML, after the last `add`. Notes differences from nginx in `verdicts`.
  void write(routes_text& into, verdict_table& verdicts) const;

private:
  /// In nginx these belong to each use of a zone. A limit gets the smallest of each.
  struct bounds {
    std::uint64_t at_once;
    std::uint64_t undelayed;
    std::uint64_t status;

    friend bool operator==(const bounds&, const bounds&) = default;
  };
  struct limit {
    std::string name;
    const directive* zone;
    std::string key; ///< A pattern. Each value of $server_name gives its own limit.
    bounds strictest;
    bool is_uneven = false;
  };

  [[nodiscard]] std::string
  add_use(const directive& zone, const std::string& key, bounds wanted);

  /// Refuses a use that cannot share the counts or the status of the earlier ones.
  void check_use(
    import_context& context, const directive& use, const std::string& key,
    bounds wanted) const;

  std::vector<limit> limits_;
};

/// Returns the directive in `http` that defines the zone of a `limit_req` or `limit_conn`, or null.
[[nodiscard]] const directive* find_zone(const directive& http, const directive& x);

} // namespace troupe::router::front::nginx
