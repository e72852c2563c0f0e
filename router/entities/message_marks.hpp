/// The attachments that tell the receiver of an outbox message its order, sender or failure.
///
/// Their names begin with "entity ", so clients cannot set them, and entities do not pass them
/// on to their own messages.
#pragma once

#include "router/calls/call.hpp"
#include "router/entities/outgoing_message.hpp"
#include "router/entities/receipts.hpp"

#include <optional>

namespace troupe::router {

/// Says that an entity must execute the message `which` only after the call `earlier`. Calls that
/// inherit the attachment have other ids, and so no predecessor.
void mark_predecessor(attachments& to, const call_id& which, const call_id& earlier);
[[nodiscard]] std::optional<call_id>
predecessor_in(const attachments& x, const call_id& of);

/// Records which outbox row retries the call `which`.
void mark_sender(attachments& to, const call_id& which, const sender_row& x);

/// Returns the row that retries `x`; none if a client has chosen its idempotency key.
/// @pre `x.keyed`
[[nodiscard]] std::optional<sender_row> sender_of(const invocation& x, wall_point now);

/// The id that an `external_call` with this key gets.
[[nodiscard]] call_id id_of_external_call(
  const std::string& service, const std::string& method, const std::string& key);

/// Tells a failure method the receiver, the request and the failure of `failed`.
/// @pre `failed.failure` is set.
void mark_failed_message(attachments& to, const outgoing_message& failed);
[[nodiscard]] std::optional<outgoing_message> failed_message_in(const attachments& x);

} // namespace troupe::router
