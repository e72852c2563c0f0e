/// Chooses the provider (serving node) for a call, by retry budget, rules, health, balancer.
///
/// Everything happens in the caller's actor. The table is immutable; loads and budget are
/// shared by the callers of a node. `explain` runs the same function and lists its steps.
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
  no_retry,    ///< Too many calls are repeated already.
};

struct choice {
  choice_result result = choice_result::no_provider;
  std::size_t provider = 0;                 ///< Index in `choice_table::providers`.
  active_request request{};                 ///< Report there how the call ends.
  const routing_rule* blocked_by = nullptr; ///< Valid as long as the table.
};

/// Cost: independent of the number of providers, except for the first call after a change.
/// @param steps Receives what is done and why; may be null.
[[nodiscard]] choice choose(
  const std::shared_ptr<const choice_table>& from, const call_info& call,
  caller_routes& caller, time_point now, random_source& random,
  explanation* steps = nullptr);

/// Chooses each provider that the rules prefer, also those that are ejected as unhealthy. Those on
/// leaving or doubtful nodes are left out, unless there are no others. If the rules prefer none
/// that takes calls, it chooses those that they allow. Empty only if `choose` finds none, either.
/// Rules with a share do not apply.
[[nodiscard]] std::vector<choice> choose_all(
  const std::shared_ptr<const choice_table>& from, const call_info& call,
  caller_routes& caller, time_point now);

/// Why there is no provider, for the caller.
/// @pre The result of `x` is not `chosen`.
[[nodiscard]] error why_not(const choice& x, const std::string& service);

/// Why a node that has never read the rules makes and executes no calls.
[[nodiscard]] std::string without_rules(std::string_view node);

/// The steps of a choice for a call that is not sent.
[[nodiscard]] std::string explain(
  const std::shared_ptr<const choice_table>& from, const call_info& call,
  const call_side& caller, time_point now, random_source& random);

} // namespace troupe::router
