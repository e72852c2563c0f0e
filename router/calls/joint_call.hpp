/// Combines the results of an RPC that is fanned out to several providers (service instances). In
/// the mode `forking` the first success wins, `broadcast` needs all to succeed, and `mergeable`
/// also merges their replies. Does no I/O. Not thread-safe.
#pragma once

#include "router/rules/call_settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

class joint_call {
public:
  /// @param parts The ids of the sub-calls, one for each provider.
  /// @pre `mode` is one of the three above, and `parts` is not empty.
  joint_call(cluster_mode mode, std::vector<std::uint64_t> parts);

  /// Records a sub-call's Protobuf reply or error. Returns the overall result once it is certain.
  /// Call it no more after that. `broadcast` awaits all, and gives the first error or the last
  /// reply.
  [[nodiscard]] std::optional<expected<std::string>>
  ended(std::uint64_t part, expected<std::string> x);

  /// The unfinished sub-calls. They are useless once the result is certain.
  [[nodiscard]] const std::vector<std::uint64_t>& in_progress() const { return open_; }

private:
  cluster_mode mode_;
  std::vector<std::uint64_t> open_;
  std::string reply_; // The last one, or all of them if they are merged.
  error first_error_;
};

} // namespace troupe::router
