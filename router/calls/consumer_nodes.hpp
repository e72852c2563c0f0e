/// The nodes that use a method of a provider, for a limit on their number.
///
/// A node counts for a minute after its last call.
///
/// Pure. Not thread-safe. Cost: O(log nodes), or O(nodes) for a node that is refused.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

class consumer_nodes {
public:
  static constexpr auto remembered = duration{std::chrono::minutes{1}};

  /// Notes a call of `node`. Returns false if `max` other nodes use the method already.
  [[nodiscard]] bool admit(std::string_view node, std::uint32_t max, time_point now);

private:
  std::map<std::string, time_point, std::less<>> last_calls_; // By node.
};

} // namespace troupe::router
