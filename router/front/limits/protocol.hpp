/// The messages with which load balancers share a rate limit. One node owns each key, and grants
/// tokens to the others (docs/internals/formats/front-limits.md).
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <string>

namespace troupe::router::front {

/// The hash of what a limit counts by, such as the client's address. It is the same on all nodes.
using limit_key = std::uint64_t;

/// Asks the owner of a key for tokens. A token admits one request.
struct token_request {
  std::string limit; ///< The limit's name.
  limit_key key = 0;
  std::uint64_t number = 0; ///< Echoed in the answer. 0: only a liveness probe.
  std::uint32_t wanted = 0;
  std::uint32_t used = 0; ///< Requests admitted without a token, as the owner was late.

  friend bool operator==(const token_request&, const token_request&) = default;
};

struct token_answer {
  std::string limit;
  limit_key key = 0;
  std::uint64_t number = 0;
  std::uint32_t granted = 0;

  /// When the first token becomes valid; negative if it has been for a while. The others follow
  /// at the limit's rate, and so do those that the owner has not granted yet.
  duration first_in{};

  friend bool operator==(const token_answer&, const token_answer&) = default;
};

} // namespace troupe::router::front
