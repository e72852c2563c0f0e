/// Writes and reads the attachments (call metadata) that tell a receiver the order, sender, tag,
/// reply or failure of a message from the outbox (the durable queue of outgoing calls). Their names
/// begin with "entity ", so clients cannot set them, and entities (persistent actors) do not
/// forward them.
#pragma once

#include "router/actors/outbox/outgoing_message.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "router/calls/call.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// Says that an entity must execute the message `which` only after the call `earlier`. Calls that
/// inherit the attachment have other ids, and so no predecessor.
void mark_predecessor(attachments& to, const call_id& which, const call_id& earlier);
/// Returns the call that `mark_predecessor` has recorded for the call `of`, if any.
[[nodiscard]] std::optional<call_id>
predecessor_in(const attachments& x, const call_id& of);

/// Records which outbox row retries the call `which`.
void mark_sender(attachments& to, const call_id& which, const sender_row& x);

/// Returns the outbox row that retries `x`; none if a client has chosen the idempotency key.
/// Otherwise, a missing or malformed mark gives a row without a key.
/// @pre `x.keyed`: the call's id is derived from an idempotency key.
[[nodiscard]] std::optional<sender_row> sender_of(const invocation& x, wall_point now);

/// Returns the id that an `external_call` gets for the idempotency key `key`.
[[nodiscard]] call_id id_of_external_call(
  const std::string& service, const std::string& method, const std::string& key);

/// Attaches the receiver, request and failure of the undeliverable message `failed`, for the method
/// that handles the failure. `failed_message_in` reads them back. @pre `failed.failure` is set.
void mark_failed_message(attachments& to, const outgoing_message& failed);
[[nodiscard]] std::optional<outgoing_message> failed_message_in(const attachments& x);

/// Attaches the tag of `message`, and the reply that it brings, for its call `which`.
void mark_tag_and_reply(
  attachments& to, const call_id& which, const outgoing_message& message);

/// These read the attachments of the call `of`, and find nothing if it has only inherited them.
/// The id of a message or a timer has 32 hex digits, and is the same in all attempts and after
/// `outbox retry`. It is empty for other calls, and so is a missing tag.
[[nodiscard]] std::string message_id_in(const attachments& x, const call_id& of);
[[nodiscard]] std::string_view tag_in(const attachments& x, const call_id& of);
[[nodiscard]] std::optional<message_reply>
reply_in(const attachments& x, const call_id& of);

/// Returns what `message_id_in` finds in the calls of the row `key`.
[[nodiscard]] std::string id_for_receiver(std::string_view key);

/// Whether the calls that a method makes get this attachment of the call that it answers.
[[nodiscard]] bool is_inherited_by_calls(std::string_view name);

} // namespace troupe::router
