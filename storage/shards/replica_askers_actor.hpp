/// Sends a shard replica's answers to callers (*askers*) on other nodes, with back-pressure: while
/// the connection (*link*) to a node is full, answers are queued instead of dropped.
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
  /// `given_up` counts answers lost to the limits in `config`. @pre all pointees outlive this.
  remote_askers(
    replica_actor::pointer self, const actors::node_clock* clock,
    const waiting_answers_config& config, counter* given_up);

  /// Returns the sink for the answers to `asker`.
  /// @pre this object outlives the sink.
  [[nodiscard]] std::shared_ptr<answer_sink> sink_of(const caf::strong_actor_ptr& asker);

  /// Sends queued answers. Call it when a full link has room again.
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
