/// Computes the key by which a rate limit of the load balancer counts a request.
#pragma once

#include "router/front/routes/limit_rule.hpp"
#include "router/front/routes/request_info.hpp"

#include <optional>
#include <string>

namespace troupe::router::front {

/// Returns the same key for requests that count together, however they encode the value; none if
/// `rule` does not count the request. Falls back to the client's address if the rule's cookie,
/// header or query argument is missing, or has conflicting values (servers disagree on which wins).
[[nodiscard]] std::optional<std::string>
counted_as(const limit_rule& rule, const request_info& x);

} // namespace troupe::router::front
