/// Passes messages from remote references to the link actor. Thread-safe.
///
/// Only the first message that waits wakes the actor, which then takes all of them.
#pragma once

#include "actors/remote/remote.hpp"
#include "cluster/link/link_actor.hpp"
#include "cluster/link/send_room.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe::cluster {

class link_carrier final : public actors::remote_carrier {
public:
  link_carrier(
    link_actor link, std::shared_ptr<send_room> room, std::size_t frame_bytes_max);

  void carry(actors::outgoing message) override;
  void
  watch(const actors::remote_target& target, caf::strong_actor_ptr reference) override;
  actors::claim
  claim_room(std::size_t bytes, const caf::strong_actor_ptr& waiter) override;
  [[nodiscard]] std::uint32_t link_version() const override { return version_; }

  // For the link actor:

  /// Moves the waiting messages to `result`, and reuses the old buffer of `result`.
  /// @pre `result` is empty.
  void take(std::vector<actors::outgoing>& result);

  void version_is(std::uint32_t x) { version_ = x; }

  /// The actor ends. Drops what waits, and all later messages.
  void close();

private:
  link_actor link_;
  std::shared_ptr<send_room> room_;
  std::size_t frame_bytes_max_;
  std::atomic<std::uint32_t> version_ = 0;

  std::mutex mutex_; // Guards all below.
  std::vector<actors::outgoing> waiting_;
  bool is_closed_ = false;
};

/// Tells `who`, whose `claim_room` was refused, that the send queue has free space again.
void tell_room_came(const caf::strong_actor_ptr& who);

/// Returns false if the remote reference of `x` has ended meanwhile. If `x` has reserved queue
/// space, it becomes an empty message without a receiver, which only releases that space.
[[nodiscard]] bool may_be_sent(actors::outgoing& x);

} // namespace troupe::cluster
