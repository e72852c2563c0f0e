/// A *plan* is one version of the load balancer's *rules* (routes, and *groups* of backend
/// servers), checked and ready for requests: with resolved names, TLS contexts and server pools. A
/// request keeps its version, so rules can change at any time. Order: `check_rules`, `shared_plan`,
/// `plan`.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/net/asio_name_lookup.hpp"
#include "router/front/proxy/server_io.hpp"
#include "router/front/routes/route_finder.hpp"
#include "router/front/routes/rules.hpp"
#include "router/front/routes/server_names.hpp"
#include "router/http/networks_io.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

namespace troupe::router::front {

/// Rules that are known to work.
struct checked_rules {
  front::rules rules;
  route_finder finder;
  std::map<std::string, name_answer> names{}; ///< DNS results, by server host.
  std::map<std::string, std::shared_ptr<const tls_client>> tls{}; ///< By group.

  /// Why groups with TLS are missing in `tls`. Their servers are down.
  std::vector<std::string> unreadable{};

  network_set real_ip_from{}; ///< The trusted proxies of `rules.real_ip`.
};

using checked_rules_ptr = std::shared_ptr<const checked_rules>;

/// Checks the rules, but not the names of their servers.
[[nodiscard]] error check_routes(const front::rules& rules);

enum class rules_origin : std::uint8_t {
  /// An operator submits the rules. Doubts, unknown names and unreadable files are errors.
  proposed,
  /// The cluster or the node's file has the rules. Such flaws must not disable other routes.
  stored,
};

/// Fails with ec::invalid_config if there are *doubts* (valid but surely unintended rules).
[[nodiscard]] error refuse_doubts(const front::rules& rules);

/// Converts the result of a DNS lookup of `host` into an entry of `checked_rules::names`.
[[nodiscard]] name_answer
name_answer_of(const std::string& host, const actors::lookup_result& found);

/// Checks the rules, reads their CA certificates, and looks up the names of the servers. Then calls
/// `done` on the thread of `context`, with ec::invalid_config if there is a mistake.
void check_rules(
  boost::asio::io_context& context, front::rules rules, rules_origin origin,
  const std::shared_ptr<actors::name_lookup>& lookup,
  std::function<void(expected<checked_rules_ptr>)> done);

/// Checks the rules like the function above, but waits for the result.
[[nodiscard]] expected<checked_rules_ptr> check_rules(
  front::rules rules, rules_origin origin = rules_origin::proposed,
  const std::shared_ptr<actors::name_lookup>& lookup = actors::name_lookup::of_process());

/// What the plans of all threads share.
struct shared_plan {
  /// Reuses the pools of `former` (may be null) for unchanged groups, and retires its other pools.
  shared_plan(
    const pool_environment& environment, checked_rules_ptr rules,
    const server_names& names, random_source& random, const shared_plan* former);

  checked_rules_ptr checked;
  std::map<std::string, std::shared_ptr<server_pool>> pools;
};

struct location { ///< One route with its runtime state.
  const route* rule = nullptr;
  std::shared_ptr<upstream> servers{}; ///< Null if the route has no group.
  histogram* seconds = nullptr;        ///< The durations of its requests.
};

/// One thread's view of a `shared_plan`, with that thread's backend connections.
class plan : public noncopyable {
public:
  /// Groups that `former` has too, unchanged, keep their connections. `former` may be null.
  plan(front::environment& environment, const shared_plan& shared, const plan* former);

  [[nodiscard]] const std::map<std::string, std::shared_ptr<upstream>>& groups() const {
    return groups_;
  }

  [[nodiscard]] const front::rules& rules() const { return checked_->rules; }
  [[nodiscard]] const route_finder& finder() const { return checked_->finder; }

  /// Returns the client's address, from `head` if `peer` is trusted. @pre the rules have `real_ip`.
  [[nodiscard]] std::string
  client_of(std::string_view peer, const request_head& head) const;

  /// `route` is an index into `rules::routes`.
  [[nodiscard]] const location& at(std::size_t route) const { return locations_[route]; }

  [[nodiscard]] bool uses(const std::shared_ptr<upstream>& group) const;

private:
  checked_rules_ptr checked_;
  std::map<std::string, std::shared_ptr<upstream>> groups_;
  std::vector<location> locations_; // By the index of the route.
};

} // namespace troupe::router::front
