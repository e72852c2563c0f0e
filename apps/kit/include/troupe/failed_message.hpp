/// Lets an entity (a durable virtual actor) compensate when a message fails. A message is a call
/// that `later` stores and delivers asynchronously.
///
///     later(bank_.Charge(charge), troupe::on_failure(self_.Cancel(order)));
///
///     troupe::result<Empty> Cancel(const OrderRequest& order) override {
///       if (const auto failed = troupe::failed_message_of(*this))
///         refuse(failed->request<ChargeRequest>(), failed->why.code);
///       ...
///     }
///
/// A message fails if its receiver refuses it, or keeps throwing exceptions. It does not fail
/// because its receiver is down.
#pragma once

#include <optional>
#include <stdexcept>
#include <string>

#include <troupe/later.hpp>
#include <troupe/result.hpp>

namespace troupe {

class service;

/// An option of `later`: if the message fails, `call` is sent as another message, so an entity
/// executes it exactly once. `call` may use any client, and must be written in place.
template <class Reply>
[[nodiscard]] detail::failure_option on_failure(result<Reply> call) {
  static_cast<void>(&detail::is_stored<Reply>);
  return {call.call()};
}

/// A message that has failed, as `failed_message_of` returns it.
struct failed_message {
  failure why;         ///< Why the message has failed.
  std::string service; ///< The service that received the message.
  std::string method;  ///< The method that received the message.
  std::string content; ///< The request, as Protobuf.

  /// An attempt may have had an effect: it threw, timed out or was lost.
  bool may_have_run = false;
  /// The last attempt was refused, by the method or by a filter.
  bool is_refusal = false;
  bool is_dropped = false; ///< An operator has dropped the message.

  /// Parses `content`. Throws std::invalid_argument if it is not a `Request`.
  template <class Request>
  [[nodiscard]] Request request() const {
    auto result = Request{};
    if (!result.ParseFromString(content))
      throw std::invalid_argument{
        "the request of " + service + "." + method + " is no " + result.GetTypeName()};
    return result;
  }
};

/// Call it in a method of `receiver`. Returns the failed message if `on_failure` has caused the
/// current call, and none otherwise.
[[nodiscard]] std::optional<failed_message> failed_message_of(service& receiver);

} // namespace troupe
