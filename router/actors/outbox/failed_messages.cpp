#include "router/actors/outbox/failed_messages.hpp"

#include "actors/base/marks.hpp"
#include "router/actors/outbox/message_marks.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/subscription.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/entity_key.hpp"

#include <cstddef>
#include <utility>

namespace troupe::router {

namespace {

// A method may fail with the same code, and released providers differ only in the text.
bool lacks_the_method(const error& why, const outgoing_message& what) {
  const auto method = provider_of({what.service, what.method}).method;
  return why == ec::not_found
         && sentence_of(why).find(" has no method '" + method + "'") != std::string::npos;
}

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

outgoing_message failure_message_of(const outgoing_message& failed, failure_call call) {
  auto result = outgoing_message{
    .service = std::move(call.service),
    .method = std::move(call.method),
    .content = std::move(call.content),
    .attachments = std::move(call.attachments),
    .trace = failed.trace,
    .from = failed.from,
    .to_entity = std::move(call.to_entity),
    .order = {0, 1},
    .time_ms = failed.failure->at_ms};
  mark_failed_message(result.attachments, failed);
  return result;
}

} // namespace

delivery_error kind_of_error(const error& why, const outgoing_message& what) {
  if (why == ec::unreachable || why == ec::deadline_exceeded)
    return delivery_error::silent;
  if (is_temporary(code_of(why)))
    return delivery_error::temporary;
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
  auto result = dropping(key, version);
  if (what.on_failure) {
    auto name = failure_call{what.on_failure->service, what.on_failure->method};
    auto call = std::exchange(*what.on_failure, std::move(name));
    result.effects.push_back(
      outbox_row_with(key + '!', failure_message_of(what, std::move(call))));
  }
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
  // A receiver remembers its refusal of a call, so the retry is another call, with another
  // key. But a call that has expired may have been executed, and must be recognised.
  if (what.failure && what.failure->code != to_string(ec::deadline_exceeded))
    what.call.reset();
  if (!what.event.empty())
    what.method.clear();
  what.failure.reset();
  what.on_failure.reset();
  what.expires_at_ms = 0;
  what.order.version = 0;
  result.effects.push_back(outbox_row_with(key.substr(1) + '#', what));
  return result;
}

} // namespace troupe::router
