/// Saves copies of cluster-wide settings in local files, so that they apply after a restart even if
/// the catalog (the configuration store) is unreachable. A file that cannot be replaced is removed.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"

#include <cstddef>
#include <functional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

inline constexpr auto policy_path = "call-policy"; ///< Has RPC rules and settings.
inline constexpr auto policy_bytes_max = std::size_t{64} << 20U;

/// Replaces the content of a file.
struct store_policy {
  std::string bytes;
  std::function<void()> done; ///< Called after the first attempt to write. May be empty.
  std::string path = policy_path;
};

using policy_file_actor = caf::typed_actor<
  caf::reacts_to<store_policy>,
  // Private: time to repeat a write of this file that has failed.
  caf::reacts_to<caf::tick_atom, std::string>>;

/// Returns the actor's behavior, which blocks on I/O. @pre `context` and `files` outlive the actor.
policy_file_actor::behavior_type make_policy_file(
  policy_file_actor::pointer self, const actors::actor_context* context, disk* files);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::store_policy)
