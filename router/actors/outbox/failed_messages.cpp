#include "router/actors/outbox/failed_messages.hpp"

#include "actors/base/marks.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/subscription.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/entity_key.hpp"
#include "router/calls/message_calls.hpp"

#include <cstddef>
#include <utility>

namespace troupe::router {

namespace {

std::string shortened_text(std::string x) {
  auto size = std::size_t{2'000};
  if (x.size() <= size)
    return x;
  while (size > 0 && (static_cast<std::uint8_t>(x[size]) & 0xc0U) == 0x80U)
    --size; // Not within a character of UTF-8.
  x.resize(size);
  return x + "...";
}

storage::effect outbox_row_with(
  std::string key, const outgoing_message& x, std::uint64_t expire_at_ms = 0) {
  return {
    std::move(key), storage::row{0, 0, expire_at_ms, encode(x)}, storage::space::outbox};
}

outgoing_message
follow_up_message(const outgoing_message& of, follow_up call, std::uint64_t now_ms) {
  return {
    .service = std::move(call.service),
    .method = std::move(call.method),
    .content = std::move(call.content),
    .attachments = std::move(call.attachments),
    .trace = of.trace,
    .from = of.from,
    .to_entity = std::move(call.to_entity),
    .order = {0, 1},
    .time_ms = now_ms,
    .tag = std::move(call.tag)};
}

/// Leaves only the name of the method in `failed.on_failure`, for people.
storage::effect failure_call_row(const std::string& key, outgoing_message& failed) {
  auto name = follow_up{failed.on_failure->service, failed.on_failure->method};
  auto call = follow_up_message(
    failed, std::exchange(*failed.on_failure, std::move(name)), failed.failure->at_ms);
  mark_failed_message(call.attachments, failed);
  return outbox_row_with(key + '!', call);
}

storage::conditional_write
parking(const std::string& key, std::uint64_t version, const outgoing_message& what) {
  auto result = dropping(key, version);
  result.effects.front().value = storage::row{0, 0, 0, std::string{parked_stub}};
  result.effects.push_back(outbox_row_with(failed_mark + key, what));
  return result;
}

delivery_error usual_kind(const error& why, const outgoing_message& what) {
  if (why == ec::unreachable || why == ec::deadline_exceeded)
    return delivery_error::silent;
  if (is_temporary(code_of(why)))
    return delivery_error::temporary;
  // A gRPC library answers so if it cannot send the reply of a method that has succeeded.
  if (what.on_reply && !what.to_entity && subject_of(why) == "resource_exhausted")
    return delivery_error::failing;
  if (why == ec::app_failed || why == ec::invalid_argument)
    return delivery_error::refused;
  // These would have ended the first attempt of a call, too.
  if (what.call && (why == ec::not_found || why == ec::unauthorized))
    return delivery_error::refused;
  if (what.method == timer_method && lacks_the_method(why, what))
    return delivery_error::temporary; // Until the provider's node is upgraded.
  if (why == ec::unauthorized || lacks_the_method(why, what))
    return delivery_error::missing;
  // An entity has stored this answer, and would only repeat it.
  if (what.to_entity && (why == ec::not_found || why == ec::already_exists))
    return delivery_error::refused;
  return delivery_error::failing;
}

} // namespace

// A method may fail with the same code, and released providers differ only in the text.
bool lacks_the_method(const error& why, const outgoing_message& what) {
  if (why != ec::not_found)
    return false;
  const auto method = provider_of({what.service, what.method}).method;
  return sentence_of(why).find(" has no method '" + method + "'") != std::string::npos;
}

bool is_timeout(const error& why) {
  return why == ec::deadline_exceeded && detail_of(why) == attempt_detail::none;
}

delivery_error kind_of_error(const error& why, const outgoing_message& what) {
  const auto usual = usual_kind(why, what);
  // Nobody stores the refusal of a tagged message. But after this one, its row is gone.
  const auto goes_on = usual == delivery_error::refused && !what.tag.empty()
                       && !sentence_of(why).ends_with(late_attempt_text);
  return goes_on ? delivery_error::failing : usual;
}

message_failure dropped_failure(const message_failure& x) {
  return {
    .code = "dropped",
    .why = "an operator has dropped the message",
    .at_ms = x.at_ms,
    .attempts = x.attempts,
    .may_have_run = x.may_have_run,
    .is_dropped = true};
}

message_failure
to_message_failure(const error& why, std::uint64_t at_ms, std::uint32_t attempts) {
  return {
    shortened_text(code_name_of(why)), shortened_text(sentence_of(why)), at_ms, attempts};
}

bool is_expected_refusal(const outgoing_message& x) {
  return x.on_failure && error_named(x.failure->code, {}) == ec::app_failed;
}

storage::conditional_write dropping(const std::string& key, std::uint64_t version) {
  return {
    {{key, storage::has_version{version}, storage::space::outbox}},
    {{key, std::nullopt, storage::space::outbox}},
    std::string{failed_message_changed},
    {}};
}

storage::conditional_write setting_aside(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::chrono::milliseconds retention) {
  if (what.failure->is_parked)
    return parking(key, version, what);
  auto result = dropping(key, version);
  if (what.on_failure)
    result.effects.push_back(failure_call_row(key, what));
  if (what.failure->is_dropped)
    return result;
  // A failed timer is still a timer of its entity, so people must be able to retry it.
  if (is_expected_refusal(what) && what.method != timer_method)
    return result;
  what.expires_at_ms
    = what.failure->at_ms + static_cast<std::uint64_t>(retention.count());
  result.effects.push_back(outbox_row_with(failed_mark + key, what, what.expires_at_ms));
  return result;
}

storage::conditional_write
retrying(const std::string& key, std::uint64_t version, outgoing_message what) {
  mark<"messages: a dead letter is retried">();
  auto result = dropping(key, version);
  const auto is_parked = what.failure && what.failure->is_parked;
  const auto to = is_parked ? key.substr(1) : key.substr(1) + retry_mark;
  if (is_parked) {
    // Otherwise an earlier master has delivered it, and its receipt may be gone.
    result.when.push_back(
      {to, storage::has_bytes{std::string{parked_stub}}, storage::space::outbox});
    what.was_parked = true;
  } else if (what.on_failure) {
    what.on_failure.reset();
    what.on_reply.reset();
    what.parks_if_unknown = false;
  }
  // A receiver remembers its refusal of a call, so the retry is another call, with another
  // key. But a call that has expired may have been executed, and must be recognised.
  if (what.failure && what.failure->code != to_string(ec::deadline_exceeded))
    what.call.reset();
  if (!what.event.empty())
    what.method.clear();
  what.failure.reset();
  what.expires_at_ms = 0;
  what.order.version = 0;
  result.effects.push_back(outbox_row_with(to, what));
  return result;
}

storage::conditional_write replying(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::uint64_t now_ms) {
  auto call = follow_up_message(what, std::move(*what.on_reply), now_ms);
  call.replied = std::move(what.replied);
  auto result = dropping(key, version);
  result.effects.push_back(outbox_row_with(key + '=', call));
  return result;
}

storage::conditional_write dropping_failed(
  const std::string& key, std::uint64_t version, outgoing_message what,
  std::uint64_t now_ms) {
  auto result = dropping(key, version);
  if (!what.failure->is_parked)
    return result;
  result.effects.push_back({key.substr(1), std::nullopt, storage::space::outbox});
  what.failure->at_ms = now_ms;
  what.failure = dropped_failure(*what.failure);
  if (what.on_failure)
    result.effects.push_back(failure_call_row(key.substr(1), what));
  return result;
}

} // namespace troupe::router
