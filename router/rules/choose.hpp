/// Chooses the provider (serving node) for a service call: applies the retry budget, the routing
/// rules, the providers' health and the load balancer. Runs in the caller's actor. The table is
/// immutable; the callers of a node share loads and budget.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/rules/call_info.hpp"
#include "router/rules/caller_routes.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

enum class choice_result : std::uint8_t {
  chosen,
  no_provider, ///< None is known. One may appear.
  blocked,     ///< By a rule.
  no_retry,    ///< The retry budget is used up.
};

struct choice {
  choice_result result = choice_result::no_provider;
  std::size_t provider = 0;                 ///< Index in `choice_table::providers`.
  active_request request{};                 ///< Report there how the call ends.
  const routing_rule* blocked_by = nullptr; ///< Valid as long as the table.
};

/// Picks one provider from the service's routing table. `caller` caches the results of rules.
/// Cost: independent of the number of providers, except for the first call after a change.
/// @param steps Receives what is done and why; may be null.
[[nodiscard]] choice choose(
  const std::shared_ptr<const choice_table>& from, const call_info& call,
  caller_routes& caller, time_point now, random_source& random,
  explanation* steps = nullptr);

/// For broadcasts: chooses each provider that the rules prefer, even if ejected as unhealthy. Those
/// on leaving or suspect nodes are left out, unless there are no others. If the rules prefer none
/// that takes calls, it chooses those that they allow. Empty only if `choose` finds none, either.
/// Rules for a percentage of the calls do not apply.
[[nodiscard]] std::vector<choice> choose_all(
  const std::shared_ptr<const choice_table>& from, const call_info& call,
  caller_routes& caller, time_point now);

/// Returns the caller's error for a failed choice. @pre `x.result` is not `chosen`.
[[nodiscard]] error why_not(const choice& x, const std::string& service);

/// Returns the error text of a node that refuses calls because it has never read the rules.
[[nodiscard]] std::string without_rules(std::string_view node);

/// Does a dry run of `choose`, and returns its steps as text for operators.
[[nodiscard]] std::string explain(
  const std::shared_ptr<const choice_table>& from, const call_info& call,
  const call_side& caller, time_point now, random_source& random);

} // namespace troupe::router
