/// Answers requests of gRPC server reflection, which are the same in `v1` and `v1alpha`.
/// Requests and replies are serialized. Try `own_reflection_reply`, then `reflection_reply` with
/// each of the `reflection_candidates`, and at last `reflection_failure`.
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

/// Returns `all` services, sorted so that the one most likely to answer `request` is last.
[[nodiscard]] std::vector<registry::service_name> reflection_candidates(
  const std::string& request, const std::vector<registry::service_name>& all);

/// Answers requests for the service list or the health service, and invalid ones. Otherwise none.
[[nodiscard]] std::optional<std::string> own_reflection_reply(
  const std::string& request, const std::vector<registry::service_name>& all);

/// Answers from one service's descriptors. None if they lack what the request names.
[[nodiscard]] std::optional<std::string>
reflection_reply(const std::string& request, const service_description& from);

[[nodiscard]] std::string
reflection_failure(const std::string& request, const status& why);

} // namespace troupe::router::grpc
