/// The error type of service calls, and its codes. A provider is a node that offers the service.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace troupe {

/// The codes that troupe itself uses. An app may use these and its own.
namespace code {

/// The request can never succeed: a field is missing or wrong.
inline constexpr auto invalid_argument = std::string_view{"invalid_argument"};
/// What the request names does not exist.
inline constexpr auto not_found = std::string_view{"not_found"};
/// A limit is reached. The same call may succeed later.
inline constexpr auto busy = std::string_view{"busy"};
/// No answer arrived in time. The method may or may not have been executed.
inline constexpr auto deadline_exceeded = std::string_view{"deadline_exceeded"};
/// The provider died or its link broke. The method may or may not have been executed.
inline constexpr auto link_lost = std::string_view{"link_lost"};
/// No provider could be reached. The method was not executed.
inline constexpr auto unreachable = std::string_view{"unreachable"};
/// The caller has withdrawn the call. The method may or may not have been executed.
inline constexpr auto cancelled = std::string_view{"cancelled"};
/// A rule forbids the caller to call this method.
inline constexpr auto unauthorized = std::string_view{"unauthorized"};
/// The providers have reached the method's limit of concurrent calls.
inline constexpr auto provider_limit = std::string_view{"provider_limit"};
/// The providers have reached the method's limit of calling nodes.
inline constexpr auto consumer_limit = std::string_view{"consumer_limit"};
/// The calling node has reached its limit of concurrent calls of the method.
inline constexpr auto caller_limit = std::string_view{"caller_limit"};
/// A request, a reply or what is to be stored exceeds a limit.
inline constexpr auto too_large = std::string_view{"too_large"};
/// The method threw an exception, or never answered.
inline constexpr auto internal = std::string_view{"internal"};

} // namespace code

/// Why a call has failed. Programs test `code`, and show `why` to people.
struct failure {
  std::string code;    ///< One of `troupe::code`, or a code of the app.
  std::string why;     ///< A sentence for people.
  bool thrown = false; ///< The method itself threw an exception.

  /// Two failures are equal if all their fields are.
  friend bool operator==(const failure&, const failure&) = default;
};

/// Lets a method fail: `return troupe::fail("sold_out", "no tickets are left");`
/// @pre `code` is not empty.
[[nodiscard]] inline failure fail(std::string_view code, std::string why) {
  return {std::string{code}, std::move(why), false};
}

} // namespace troupe
