/// Stores the addresses of some cluster members on disk as *seeds*: addresses to dial at start-up.
/// So a restarted node finds its cluster even if all its configured seeds have left for good.
/// The actor blocks on the disk. docs/internals/formats/node.md describes the file.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "cluster/membership/messages.hpp"

#include <map>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::cluster {

/// Returns the stored addresses, or none if the file is missing or unreadable.
[[nodiscard]] std::vector<std::string> read_seeds(disk& files);

using seed_store_actor = caf::typed_actor<
  // From membership.
  caf::reacts_to<member_news>,
  // Private: writes the file.
  caf::reacts_to<caf::tick_atom>>;

class seed_store_state {
public:
  static inline constexpr const char* name = "seed-keeper";
  using pointer = seed_store_actor::stateful_pointer<seed_store_state>;

  explicit seed_store_state(pointer self) : self_{self} {}

  void start(
    const actors::actor_context* context, disk* files, const node_id& own,
    const membership_actor& membership);

  void on(const member_news& x); ///< Notes the change, and schedules `write`.
  void write();

private:
  pointer self_;
  const actors::actor_context* context_ = nullptr;
  disk* files_ = nullptr;
  node_id own_;
  std::map<node_id, std::string> present_; // The link addresses of other members.
  std::string written_;
  bool armed_ = false; // The timer runs.
};

/// Pass this to `spawn`. The actor subscribes to `membership`, and skips this node's id, `own`.
/// @pre `context` and `files` outlive the actor.
seed_store_actor::behavior_type make_seed_store(
  seed_store_actor::stateful_pointer<seed_store_state> self,
  const actors::actor_context* context, disk* files, const node_id& own,
  const membership_actor& membership);

} // namespace troupe::cluster
