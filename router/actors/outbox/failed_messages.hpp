/// Builds the writes that create, retry and delete dead letters of the outbox, a shard's durable
/// message queue. A dead letter stays in its hash slot, under the prefix `failed_mark` and its
/// former key, until it expires. Each write requires the row to have `version`, so it takes effect
/// once, even if two nodes try it.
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

/// Converts an error to its stored form. Truncates long texts, to fit beside any message.
[[nodiscard]] message_failure
to_message_failure(const error& why, std::uint64_t at_ms, std::uint32_t attempts);

/// The reply to these writes if their condition holds.
inline constexpr auto failed_message_changed = std::string_view{"changed"};

/// Whether the receiver has returned an application error, and the sender has an error handler.
/// @pre `x.failure` is set.
[[nodiscard]] bool is_expected_refusal(const outgoing_message& x);

/// Returns the write that makes a message a dead letter, and queues the call of its failure method
/// (the sender's error handler) from the same sender. An expected refusal stores only that call.
/// @pre `what.failure` is set.
[[nodiscard]] storage::conditional_write setting_aside(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::chrono::milliseconds retention);

/// Returns the write that queues the dead letter at `key` again, behind the waiting messages. It
/// has no failure method any more, because that was called already.
[[nodiscard]] storage::conditional_write
retrying(const std::string& key, std::uint64_t version, outgoing_message what);

/// Returns the write that deletes the message at `key`.
[[nodiscard]] storage::conditional_write
dropping(const std::string& key, std::uint64_t version);

} // namespace troupe::router
