/// Builds the writes that create, retry and delete dead letters of the outbox, a shard's durable
/// message queue. A dead letter stays in its hash slot, under the prefix `failed_mark` and its
/// former key, until it expires. Each write requires the row to have `version`, so it takes effect
/// once, even if two nodes try it. That also lets only one of a message's follow-ups run.
///
/// A *parked* message is a dead letter that does not expire, and whose follow-ups have not run.
/// `parked_stub` keeps its former key in use, so that an entity keeps the message's receipt.
#pragma once

#include "router/actors/outbox/outgoing_message.hpp"
#include "storage/model/evaluator.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

/// What the error of an attempt to deliver a message means for the next attempt.
enum class delivery_error : std::uint8_t {
  silent,    ///< The receiver is down, or has not answered in time.
  temporary, ///< The receiver is busy or stops.
  missing,   ///< The method is missing or forbidden. An upgrade or another rule may help.
  failing,   ///< The method has thrown, or another error may persist.
  refused,   ///< The receiver has answered with a refusal.
};

[[nodiscard]] delivery_error
kind_of_error(const error& why, const outgoing_message& what);

/// Whether the provider does not have the method of `what`.
[[nodiscard]] bool lacks_the_method(const error& why, const outgoing_message& what);

/// Whether a provider has got the attempt, and has not answered in time although it lives.
[[nodiscard]] bool is_timeout(const error& why);

/// No release can decode it as a message.
inline constexpr auto parked_stub = std::string_view{"\0\0\0parked", 9};

/// Converts an error to its stored form. Truncates long texts, to fit beside any message.
[[nodiscard]] message_failure
to_message_failure(const error& why, std::uint64_t at_ms, std::uint32_t attempts);

/// Returns the failure of a message that an operator has dropped, with the time and history of `x`.
[[nodiscard]] message_failure dropped_failure(const message_failure& x);

/// The reply to these writes if their condition holds.
inline constexpr auto failed_message_changed = std::string_view{"changed"};

/// Whether the receiver has returned an application error, and the sender has an error handler.
/// @pre `x.failure` is set.
[[nodiscard]] bool is_expected_refusal(const outgoing_message& x);

/// Returns the write that makes a message a dead letter, and queues the call of its failure method
/// (the sender's error handler) from the same sender. An expected refusal and a dropped message
/// store only that call, and a parked message calls nothing.
/// @pre `what.failure` is set.
[[nodiscard]] storage::conditional_write setting_aside(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::chrono::milliseconds retention);

/// Returns the write that queues the dead letter at `key` again, behind the waiting messages. It
/// has no follow-ups any more if its failure method was called. A parked one is the same call again.
[[nodiscard]] storage::conditional_write
retrying(const std::string& key, std::uint64_t version, outgoing_message what);

/// Returns the write that deletes a successful message and queues its `on_reply` call.
/// @pre `what.on_reply` and `what.replied` are set.
[[nodiscard]] storage::conditional_write replying(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::uint64_t now_ms);

/// Returns the write that deletes the dead letter at `key`. That of a parked one also queues the
/// call of its failure method.
[[nodiscard]] storage::conditional_write dropping_failed(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::uint64_t now_ms);

/// Returns the write that deletes the message at `key`.
[[nodiscard]] storage::conditional_write
dropping(const std::string& key, std::uint64_t version);

} // namespace troupe::router
