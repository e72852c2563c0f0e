/// Says which failed calls may succeed when they are repeated.
#pragma once

#include "actors/base/containers.hpp"
#include "actors/base/error.hpp"

#include <array>

namespace troupe::router {

/// The method was not executed, or nobody knows whether it was.
inline constexpr auto temporary_codes = std::array{
  ec::busy,      ec::unreachable,    ec::deadline_exceeded, ec::link_lost,   ec::stopping,
  ec::cancelled, ec::provider_limit, ec::consumer_limit,    ec::caller_limit};

[[nodiscard]] constexpr bool is_temporary(ec x) {
  return has_element(temporary_codes, x);
}

} // namespace troupe::router
