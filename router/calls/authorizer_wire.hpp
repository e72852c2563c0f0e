/// The question of a provider to an authorizer, and its answer.
#pragma once

#include "actors/base/error.hpp"
#include "router/calls/call.hpp"
#include "router/calls/call_table.hpp"
#include "router/rules/authorizations.hpp"

#include <optional>
#include <string>

namespace troupe::router {

/// @param service Whom the caller wants to call.
[[nodiscard]] call_request authorize_request(
  const authorizations::question& x, const std::string& service, duration deadline);

/// Whether the authorizer admits the caller. None: it has not answered.
[[nodiscard]] std::optional<bool> admits(const expected<call_answer>& x);

} // namespace troupe::router
