/// Classifies the errors of service calls: for retries, for the health of servers, and for apps.
#pragma once

#include "actors/base/containers.hpp"
#include "actors/base/error.hpp"
#include "router/balance/target_load.hpp"
#include "router/calls/call.hpp"

#include <array>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

/// As an error's metadata, marks that a non-idempotent method ran and returned the error. The code
/// may still say "not executed", if the method passed on the error of a nested call. gRPC clients
/// then get UNKNOWN instead of UNAVAILABLE.
inline constexpr auto executed_mark = std::string_view{"\r\n"};

/// Converts a failed result into an error. Moves the strings out of `x`.
[[nodiscard]] error take_error(invocation_result& x);

/// Whether the callee refused the call because it is busy or has reached a configured limit.
[[nodiscard]] bool is_overload(const error& why);

/// Whether `why` guarantees that the call had no effect, so that a retry is safe.
[[nodiscard]] bool says_not_executed(const error& why);

/// Rates `why` for the callee's health: `failed`, `refused`, or `answered` (an ordinary error).
[[nodiscard]] request_result result_of(const error& why);

/// Transient errors: the method was not executed, or nobody knows whether it was.
inline constexpr auto temporary_codes = std::array{
  ec::busy,      ec::unreachable,    ec::deadline_exceeded, ec::link_lost,   ec::stopping,
  ec::cancelled, ec::provider_limit, ec::consumer_limit,    ec::caller_limit};

[[nodiscard]] constexpr bool is_temporary(ec x) {
  return has_element(temporary_codes, x);
}

/// Makes an error from a code's name. A name that is no `ec` becomes ec::app_failed.
[[nodiscard]] inline error error_named(std::string_view code, std::string why) {
  for (auto i = 1; i <= static_cast<int>(last_ec); ++i)
    if (const auto known = static_cast<ec>(i);
        known != ec::app_failed && to_string(known) == code)
      return fail(known, std::move(why));
  return fail(ec::app_failed, std::move(why), std::string{code});
}

/// Returns the name of the error's code, or the app's own code. The inverse of `error_named`.
[[nodiscard]] inline std::string code_name_of(const error& x) {
  const auto known = code_of(x);
  return known == ec::app_failed ? subject_of(x) : std::string{to_string(known)};
}

} // namespace troupe::router
