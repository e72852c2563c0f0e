/// Lets an actor batch its work, by deferring a message to the end of an event loop's iteration.
#pragma once

#include "actors/base/time.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/message.hpp>

namespace troupe::actors {

/// Sends `content`, without a sender, when the calling thread's event loop has no other actor left
/// to run in this turn (iteration). Outside of loops, as in simulations, sends at once.
void send_at_turn_end(caf::strong_actor_ptr receiver, caf::message content);

/// The same, but also waits for the messages of the loops that were woken together with this one.
void send_after_wave(caf::strong_actor_ptr receiver, caf::message content);

/// Sends `content` when all loops that run troupe itself (not user code) are idle, or soon after
/// `timeout`.
/// @pre the calling thread runs the node's main loop, or no loop.
void send_when_idle(
  caf::strong_actor_ptr receiver, caf::message content, duration timeout);

} // namespace troupe::actors
