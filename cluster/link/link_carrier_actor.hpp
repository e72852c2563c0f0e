/// The thread-safe queue from remote references (local proxies of a peer's actors) to the link
/// actor, which sends to that peer. Only the first queued message wakes the actor, which takes all.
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
  /// `room` counts the reserved bytes of the send queue. `frame_bytes_max` limits one message.
  link_carrier(
    link_actor link, std::shared_ptr<send_room> room, std::size_t frame_bytes_max);

  void carry(actors::outgoing message) override; ///< Queues `message` for the peer.
  /// Monitors the remote actor `target`, so that its proxy `reference` ends with it.
  void
  watch(const actors::remote_target& target, caf::strong_actor_ptr reference) override;
  /// Reserves `bytes` of send queue space. If `granted`, `carry` a message with these
  /// `claimed_bytes`; the link releases them when it is sent or fails. If `refused`, `waiter` gets
  /// `room_came` when it may retry. `never`: `bytes` and 1 KiB for headers exceed
  /// `frame_bytes_max`.
  actors::claim
  claim_room(std::size_t bytes, const caf::strong_actor_ptr& waiter) override;
  /// The protocol version agreed with the peer. 0 before the link is up, and once it is down.
  [[nodiscard]] std::uint32_t link_version() const override { return version_; }

  // For the link actor:

  /// Moves the waiting messages to `result`, whose old buffer it reuses. Call it on `link_carry`.
  /// @pre `result` is empty.
  void take(std::vector<actors::outgoing>& result);

  void version_is(std::uint32_t x) { version_ = x; } ///< Sets `link_version`.

  /// Drops the queued messages and all later ones. Call it when the link actor ends.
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

/// Whether to pass `x`, a message from `take`, to the link. If its receiver has ended, fails the
/// request with ec::link_lost and empties `x`. The result is then true only if `x` still has
/// reserved queue space to release.
[[nodiscard]] bool may_be_sent(actors::outgoing& x);

} // namespace troupe::cluster
