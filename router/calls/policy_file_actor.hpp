/// Keeps the `policy_texts` of this node in a file, so that they apply from its next start on,
/// also while the catalog cannot be reached. Other copies from the catalog have files of their own.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "router/calls/policy_texts.hpp"

#include <functional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

inline constexpr auto policy_path = "call-policy";

/// Replaces the content of a file.
struct store_policy {
  std::string bytes;          ///< For `policy_path`, from `policy_texts::encode`.
  std::function<void()> done; ///< Called after the first attempt to write. May be empty.
  std::string path = policy_path;
};

using policy_file_actor = caf::typed_actor<
  caf::reacts_to<store_policy>,
  // Private: time to repeat a write of this file that has failed.
  caf::reacts_to<caf::tick_atom, std::string>>;

/// Fails with ec::not_found if the node has never had the texts. Blocks.
[[nodiscard]] expected<policy_texts> load_policy(disk& files);

/// Spawn function. The actor blocks.
/// @pre `context` and `files` outlive the actor.
policy_file_actor::behavior_type make_policy_file(
  policy_file_actor::pointer self, const actors::actor_context* context, disk* files);

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::store_policy)
