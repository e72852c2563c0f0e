/// Computes the key by which a rate limit of the load balancer counts a request.
#pragma once

#include "router/front/routes/limit_rule.hpp"
#include "router/front/routes/request_info.hpp"

#include <optional>
#include <string>

namespace troupe::router::front {

/// Returns the same text for requests that count together, however they encode the value.
///
/// A request counts by its address if it lacks the cookie, field or argument. So does one that
/// has different values for it, because servers disagree on which of them is valid.
/// Returns nothing if the rule does not count the request.
[[nodiscard]] std::optional<std::string>
counted_as(const limit_rule& rule, const request_info& x);

} // namespace troupe::router::front
