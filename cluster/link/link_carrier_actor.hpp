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

  /// Moves the waiting messages to `result`, whose memory the next ones use.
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

/// Sends `actors::room_came` to an actor whose claim was refused.
void tell_room_came(const caf::strong_actor_ptr& who);

/// Returns false if the reference of the message has ended since. If the message had a
/// reservation, an empty one to nobody replaces it, which returns the reservation.
[[nodiscard]] bool may_be_sent(actors::outgoing& x);

} // namespace troupe::cluster
