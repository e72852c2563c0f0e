/// Answers requests of gRPC server reflection, which are the same in `v1` and `v1alpha`.
///
/// Each service has its own descriptor pool, because two versions of a file can be live. So a reply
/// always includes all files that the requested file imports.
#pragma once

#include "registry/entries.hpp"
#include "router/calls/description_wire.hpp"
#include "router/grpc/protocol/status.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::router::grpc {

/// The services whose descriptions may answer `request`, the most likely last. None for a list.
[[nodiscard]] std::vector<registry::service_name> reflection_candidates(
  const std::string& request, const std::vector<registry::service_name>& all);

/// The reply if it needs no description of a provider.
[[nodiscard]] std::optional<std::string> own_reflection_reply(
  const std::string& request, const std::vector<registry::service_name>& all);

/// None if the description lacks what the request names.
[[nodiscard]] std::optional<std::string>
reflection_reply(const std::string& request, const service_description& from);

[[nodiscard]] std::string
reflection_failure(const std::string& request, const status& why);

} // namespace troupe::router::grpc
