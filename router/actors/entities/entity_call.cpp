#include "router/actors/entities/entity_call.hpp"

#include "router/actors/outbox/message_marks.hpp"
#include "router/calls/entity_key.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

call_kind classify(const invocation& x, bool has_sender) {
  if (!x.keyed)
    return call_kind::plain;
  if (!has_sender)
    return call_kind::client_key;
  if (x.method == timer_method)
    return call_kind::timer;
  return x.from.empty() ? call_kind::stored : call_kind::message;
}

} // namespace

entity_call entity_call_of(
  const invocation& x, const entity_name& to, bool idempotent,
  std::optional<sender_row> sender, time_point now) {
  const auto kind = classify(x, sender.has_value());
  return {
    .id = x.id,
    .kind = kind,
    .idempotent = idempotent,
    .is_retry = x.attempt > 1,
    .from_itself = !x.attachments.empty() && x.attachments.contains(mark_of(to)),
    .deadline = now + x.remaining,
    .after
    = kind == call_kind::message ? predecessor_in(x.attachments, x.id) : std::nullopt,
    .answered_below = std::min(x.answered_below, x.id.number),
    .sender = sender ? std::make_shared<const sender_row>(std::move(*sender)) : nullptr,
    .repeated_for = x.remaining,
    .is_tagged = x.keyed && !tag_in(x.attachments, x.id).empty()};
}

std::string mark_of(const entity_name& x) {
  return std::string{entity_mark} + x.service + '/' + x.key;
}

// A caller that does not say which calls have ended, as in release 0.2, would never trim them.
reply_place entity_call::place() const {
  const auto usual = policy_of(kind, idempotent).place;
  return usual == reply_place::recent && answered_below == 0 ? reply_place::row : usual;
}

bool entity_call::needs_lookup() const {
  const auto when = policy_of(kind, idempotent).lookup;
  return when == reply_lookup::always || (when == reply_lookup::on_retry && is_retry);
}

bool entity_call::stores_reply(const entity_result& x) const {
  const auto reasons = reply_policy::any_end
                       | (x.has_changes() ? reply_policy::change : 0U)
                       | (is_retry ? reply_policy::retry : 0U)
                       | (x.is_refusal ? reply_policy::refusal : 0U);
  return !x.temporary && !(x.failed && is_tagged)
         && (policy_of(kind, idempotent).stored_on & reasons) != 0;
}

} // namespace troupe::router
