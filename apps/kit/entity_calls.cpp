#include "apps/kit/entity_calls.hpp"

namespace troupe::apps {

namespace {

std::string advice_to_call_later(const detail::outgoing_call& x) {
  return x.service + "." + x.what->name
         + " has no idempotency_level; an entity cannot wait for it, because its own "
           "method may run twice; call it with 'later'";
}

} // namespace

std::uint64_t entity_calls::add(detail::outgoing_call what, detail::caller::reply done) {
  made_.emplace(++last_, made_call{std::move(what), std::move(done)});
  return last_;
}

std::optional<detail::outgoing_call> entity_calls::take(std::uint64_t call) {
  const auto found = made_.extract(call);
  return found.empty() ? std::nullopt : std::optional{std::move(found.mapped().what)};
}

void entity_calls::cancel(std::uint64_t call) {
  if (const auto made = made_.extract(call); !made.empty())
    made.mapped().done(fail(code::cancelled, "the caller has withdrawn the call"));
  else if (const auto sent = sent_.find(call); sent != sent_.end())
    host_.cancel(sent->second);
}

std::optional<std::string> entity_calls::forgotten() const {
  for (const auto& [number, x] : made_)
    if (!x.what.what->idempotent)
      return advice_to_call_later(x.what);
  return std::nullopt;
}

void entity_calls::send() {
  while (!made_.empty()) {
    auto next = made_.extract(made_.begin());
    auto& [what, done] = next.mapped();
    if (!what.what->idempotent) {
      const auto why = advice_to_call_later(what);
      // The method may never look at the result.
      service_log{host_}.warning("a call of an entity is not made", "why", why);
      done(fail(code::invalid_argument, why));
      continue;
    }
    const auto number = next.key();
    sent_.emplace(number, 0);
    what.attachments.emplace(mark_, "");
    what.may_be_stored = false;
    const auto sent = host_.call(
      std::move(what),
      resuming<outcome<std::string>>(
        [this, number, resume = std::move(done)](outcome<std::string> x) {
          sent_.erase(number);
          resume(std::move(x));
        }));
    if (const auto waiting = sent_.find(number); waiting != sent_.end())
      waiting->second = sent;
  }
}

} // namespace troupe::apps
