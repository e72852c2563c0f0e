#include "apps/kit/entity_object.hpp"

#include "apps/kit/service_object.hpp"
#include "apps/kit/stored_calls.hpp"

#include <stdexcept>

#include <fmt/format.h>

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

namespace troupe {

detail::entity_access& detail::entity_of(service& x) {
  if (auto* const found = host_of(x).entity())
    return *found;
  throw std::logic_error{
    "only an entity has a state and can store calls: give its service the option "
    "(troupe.options.entity)"};
}

namespace apps {

namespace {

bool lacks_receiver_key(const router::outgoing_message& x) {
  return x.to_entity && x.to_entity->empty();
}

} // namespace

entity_object::entity_object(
  tools with, const std::function<std::unique_ptr<service>()>& make,
  const std::string& state)
    : with_{std::move(with)} {
  object_ = create_service(*this, make);
  if (state_ != nullptr && !state_->read(state))
    throw std::runtime_error{
      "the stored state has another type; a newer version of the app may have written it"};
}

expected<router::entity_changes> entity_object::take_changes(const router::call_id& by) {
  if (const auto why = calls_->forgotten())
    return troupe::fail(ec::invalid_argument, *why);
  auto result = router::entity_changes{};
  result.erases = std::exchange(erases_, false);
  auto timers = timers_.take(by, result.erases);
  if (!timers)
    return std::move(timers.error());
  result.timers = std::move(*timers);
  if (state_ != nullptr)
    result.state = state_->take_change();
  result.rows = std::exchange(changed_rows_, {});
  result.messages = std::exchange(messages_, {});
  return result;
}

void entity_object::keep(detail::entity_state& x) {
  if (state_ != nullptr)
    throw std::logic_error{"an entity has one troupe::state; put all fields into it"};
  state_ = &x;
}

void entity_object::get(
  const std::string& row, std::function<void(outcome<std::optional<std::string>>)> done) {
  if (const auto found = changed_rows_.find(row); found != changed_rows_.end())
    done(found->second);
  else if (const auto* unsaved = with_.unsaved(row))
    done(*unsaved);
  else
    with_.read(row, calls_->resuming(std::move(done)));
}

void entity_object::put(const std::string& row, std::optional<std::string> bytes) {
  changed_rows_.insert_or_assign(row, std::move(bytes));
}

void entity_object::later(std::uint64_t call, const detail::later_options& options) {
  auto what = calls_->take(call);
  auto undo = options.on_failure ? calls_->take(*options.on_failure) : std::nullopt;
  if (options.on_failure && !undo)
    throw std::logic_error{"'on_failure' needs a call that was made just now: "
                           "troupe::on_failure(client.Method(request))"};
  if (!what)
    throw std::logic_error{
      "'later' needs a call that was made just now: later(client.Method(request))"};
  if (options.name && !options.when)
    throw std::invalid_argument{
      "only a timer has a name: later(client.Method(request), troupe::in(10min), name)"};
  auto message = message_of(to_message(std::move(*what)));
  // A receiver with the empty key may be stored, so only its service can refuse the message.
  if (lacks_receiver_key(message) && !key().empty())
    service_log{*this}.warning(
      "the request of a message lacks the key of its entity", "to",
      message.service + "." + message.method);
  if (undo) {
    auto on_failure = message_of(to_message(std::move(*undo)));
    if (lacks_receiver_key(on_failure) && !key().empty())
      throw std::invalid_argument{fmt::format(
        "the request of the failure method {}.{} lacks the key of its entity",
        on_failure.service, on_failure.method)};
    if (const auto why = add_failure_call(message, std::move(on_failure)))
      throw std::invalid_argument{sentence_of(why)};
  }
  if (options.when)
    timers_.set(options.name, *options.when, std::move(message));
  else
    messages_.push_back(encode(message));
}

void entity_object::publish(const std::string& type, std::string content) {
  messages_.push_back(encode(message_of({.content = std::move(content), .event = type})));
}

router::outgoing_message entity_object::message_of(router::outgoing_message x) const {
  inherit_attachments(x, attached());
  x.trace = trace();
  x.from = with_.service;
  return x;
}

// A constructor is no method: it has no write, and runs whenever the entity enters the memory.
void entity_object::schedule(
  std::string name, detail::job_time when, detail::outgoing_call what,
  std::function<void(outcome<bool>)> done) {
  auto resume = calls_->resuming(std::move(done));
  if (object_)
    timers_.schedule(name, when, std::move(what), std::move(resume));
  else
    with_.host.schedule(
      std::move(name), std::move(when), std::move(what), std::move(resume));
}

void entity_object::unschedule(
  std::string name, std::function<void(outcome<bool>)> done) {
  auto resume = calls_->resuming(std::move(done));
  if (object_)
    timers_.unschedule(name, std::move(resume));
  else
    with_.host.unschedule(std::move(name), std::move(resume));
}

void entity_object::after(std::chrono::milliseconds, std::function<void()>) {
  throw std::logic_error{
    "an entity cannot use 'after', because it may leave the memory; set a timer: "
    "later(client.Method(request), troupe::in(delay))"};
}

void entity_object::tables::get(
  const std::string& table, const std::string& key, detail::row_recency how_recent,
  std::function<void(detail::found_row)> done) {
  of_.with_.host.rows().get(
    table, key, how_recent, of_.calls_->resuming(std::move(done)));
}

void entity_object::tables::put(
  const std::string& table, const std::string&, detail::row_change,
  std::function<void(outcome<bool>)> done) {
  done(fail(
    code::invalid_argument, "an entity cannot change the table '" + table
                              + "', because it may run twice; use troupe::rows"));
}

} // namespace apps

} // namespace troupe
