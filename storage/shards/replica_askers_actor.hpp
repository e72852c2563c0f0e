/// Sends a replica's answers to callers on other nodes, at the speed at which the links
/// take them. So no answer is dropped because a link is full.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/engine/node_clock.hpp"
#include "storage/replica/messages.hpp"
#include "storage/shards/waiting_answers.hpp"

#include <map>
#include <memory>
#include <vector>

#include <caf/actor_addr.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

class remote_sink;

class remote_askers {
public:
  /// @pre everything that is pointed to outlives this object.
  remote_askers(
    replica_actor::pointer self, const actors::node_clock* clock,
    const waiting_answers_config& config, counter* given_up);

  /// Returns the sink for the answers to `asker`.
  /// @pre this object outlives the sink.
  [[nodiscard]] std::shared_ptr<answer_sink> sink_of(const caf::strong_actor_ptr& asker);

  /// A link that was full has room again.
  void room_came();

  /// Drops answers that have waited too long, and tries to send the others.
  void tick();

  /// Returns when to call `tick`.
  [[nodiscard]] time_point wake_at() const;

private:
  friend class remote_sink;

  replica_actor::pointer self_;
  const actors::node_clock* clock_;
  waiting_answers_config config_;
  counter* given_up_;
  std::map<caf::actor_addr, std::weak_ptr<remote_sink>> sinks_;
  std::vector<std::shared_ptr<remote_sink>> refused_; // Waiting for room.
};

} // namespace troupe::storage
