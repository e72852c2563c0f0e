/// Passes messages from remote references to the link actor. Thread-safe.
#pragma once

#include "actors/remote/remote.hpp"
#include "cluster/link/link_actor.hpp"
#include "cluster/link/send_room.hpp"

#include <cstddef>
#include <memory>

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

private:
  link_actor link_;
  std::shared_ptr<send_room> room_;
  std::size_t frame_bytes_max_;
};

/// Sends `actors::room_came` to an actor whose claim was refused.
void tell_room_came(const caf::strong_actor_ptr& who);

/// Returns false if the reference of the message has ended since. If the message had a
/// reservation, an empty one to nobody replaces it, which returns the reservation.
[[nodiscard]] bool may_be_sent(actors::outgoing& x);

} // namespace troupe::cluster
