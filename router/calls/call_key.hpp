/// The id of a call that has a key.
#pragma once

#include "actors/base/random.hpp"
#include "router/balance/target_set.hpp"
#include "router/calls/call.hpp"

#include <string>

namespace troupe::router {

/// All nodes derive the same id from a key.
[[nodiscard]] inline call_id
id_for(const std::string& service, const std::string& method, const std::string& key) {
  auto random = random_source{hash_of(service + '\n' + method + '\n' + key)};
  return {caller_id{random.draw_uuid()}, 1};
}

} // namespace troupe::router
