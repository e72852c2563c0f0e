/// The attachments that the courier adds to a message for its receiver.
///
/// Their names begin with "entity ", so clients cannot set them, and entities do not pass them
/// on to their own messages.
#pragma once

#include "router/calls/call.hpp"
#include "router/entities/outgoing_message.hpp"

#include <optional>

namespace troupe::router {

/// Says that an entity must execute the message `which` only after the call `earlier`. Calls that
/// inherit the attachment have other ids, and so no predecessor.
void mark_predecessor(attachments& to, const call_id& which, const call_id& earlier);
[[nodiscard]] std::optional<call_id>
predecessor_in(const attachments& x, const call_id& of);

/// Tells a failure method the receiver, the request and the failure of `failed`.
/// @pre `failed.failure` is set.
void mark_failed_message(attachments& to, const outgoing_message& failed);
[[nodiscard]] std::optional<outgoing_message> failed_message_in(const attachments& x);

} // namespace troupe::router
