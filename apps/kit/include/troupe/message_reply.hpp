/// Gives an entity (a durable virtual actor) the reply to a message, and the receiver of a message
/// its id. A message is a call that `later` stores and delivers asynchronously.
///
///     later(
///       bank_.Charge(charge), troupe::on_reply(self_.Paid(order)),
///       troupe::on_failure(self_.Cancel(order)));
///
///     troupe::result<Empty> Paid(const OrderRequest& order) override {
///       const auto receipt = co_await troupe::reply_of<Receipt>(*this);
///       ...
///     }
///
/// Exactly one of the two follow-ups runs, once. Both may be internal methods.
#pragma once

#include <stdexcept>
#include <string>
#include <utility>

#include <troupe/later.hpp>
#include <troupe/result.hpp>

namespace troupe {

class service;

namespace detail {

[[nodiscard]] outcome<std::string> reply_bytes_of(service& receiver);

} // namespace detail

/// An option of `later`: if the message succeeds, `call` is sent as another message, which carries
/// the reply. `call` must go to an entity, and be written in place.
template <class Reply>
[[nodiscard]] detail::reply_option on_reply(result<Reply> call) {
  static_cast<void>(&detail::is_stored<Reply>);
  return {call.call()};
}

/// Call it in a method of `receiver` that `on_reply` has named. The outcome is known at once. It is
/// the failure `code::too_large` if the message has succeeded with a reply above 256 KiB. Throws
/// std::logic_error if the reply is no `Reply`, or if no `on_reply` has caused the call.
template <class Reply>
[[nodiscard]] result<Reply> reply_of(service& receiver) {
  const auto bytes = detail::reply_bytes_of(receiver);
  if (!bytes)
    return bytes.why();
  auto reply = Reply{};
  if (!reply.ParseFromString(*bytes))
    throw std::invalid_argument{"the reply of the message is no " + reply.GetTypeName()};
  return result<Reply>{std::move(reply)};
}

/// Returns the id of the message or timer that `receiver` is executing, or an empty text in a call.
/// The id is the same in every attempt, so it can be the idempotency key of an outside API.
[[nodiscard]] std::string message_id_of(service& receiver);

} // namespace troupe
