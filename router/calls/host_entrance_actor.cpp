#include "router/calls/host_entrance_actor.hpp"

#include "router/calls/caller_name.hpp"
#include "router/calls/description_wire.hpp"
#include "router/calls/messages.hpp"

#include <algorithm>
#include <utility>

#include <caf/abstract_actor.hpp>
#include <caf/make_message.hpp>
#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto overload_condition = "provider_overloaded";

// The trouble stands while this many calls are shed in each period. Fewer are a short burst.
constexpr auto overload_calls_min = 5U;
constexpr auto overload_period = duration{std::chrono::seconds{15}};

void send_result(const caf::strong_actor_ptr& to, invocation_result x) {
  if (to)
    to->enqueue(
      nullptr, caf::make_message_id(), caf::make_message(std::move(x)), nullptr);
}

} // namespace

void host_entrance::open(
  const actors::actor_context* context, std::string service,
  std::shared_ptr<parts::troubles> troubles) {
  context_ = context;
  service_ = std::move(service);
  troubles_ = std::move(troubles);
  phase_ = phase::open;
}

void host_entrance::serve(
  const std::vector<method_definition>& methods, std::size_t calls_max) {
  for (const auto& x : methods) {
    methods_.push_back(x.name);
    statistics_.push_back(std::make_shared<call_statistics>(
      *context_->metrics, call_party::provider, service_, x.name));
    if (x.name == describe_method)
      describe_ = x.handle;
  }
  load_.emplace(calls_max, methods_);
  phase_ = phase::serving;
}

void host_entrance::close() {
  const auto guard = std::scoped_lock{mutex_};
  phase_ = phase::closed;
  if (std::exchange(troubled_, false))
    troubles_->end(overload_condition, service_);
}

bool host_entrance::arrives(invocation& x, const caf::strong_actor_ptr& from) {
  x.arrived = {};
  const auto reached = phase_.load();
  if (reached == phase::closed)
    return true;
  const auto now = context_->clock->now();
  x.arrived.at = now;
  if (reached == phase::open)
    return true;
  const auto method
    = static_cast<std::size_t>(std::ranges::find(methods_, x.method) - methods_.begin());
  if (method == methods_.size())
    return true;
  if (x.method == describe_method) {
    describe(method, x, from);
    return false;
  }
  const auto why = load_->arrive(method, x, now);
  if (!why)
    return true;
  statistics_[method]->refused(code_of(why));
  shed(why);
  refuse(x, from, outcome::not_executed, why);
  return false;
}

void host_entrance::describe(
  std::size_t method, const invocation& x, const caf::strong_actor_ptr& to) {
  describe_(
    x, responder{[id = x.id, attempt = x.attempt, to,
                  by = statistics_[method]](expected<std::string> text) {
      counted_call::begin(by, 0).end(text ? error{} : text.error(), {});
      if (text)
        send_result(to, {id, attempt, outcome::answered, std::move(*text)});
      else
        send_result(
          to, {id,
               attempt,
               outcome::failed,
               {},
               code_of(text.error()),
               sentence_of(text.error())});
    }});
}

void host_entrance::refuse(
  const invocation& x, const caf::strong_actor_ptr& to, outcome how, const error& why) {
  auto lock = std::unique_lock{mutex_};
  const auto suppressed = lines_.take(context_->clock->now());
  lock.unlock();
  if (suppressed)
    context_->log.info(
      "a call was refused", "trace", x.trace, "service", service_, "method", x.method,
      "caller", caller_of(x).empty() ? anonymous_caller : caller_of(x), "node", x.node,
      "why", why, "suppressed", *suppressed);
  send_result(
    to, {x.id, x.attempt, how, {}, code_of(why), sentence_of(why), subject_of(why)});
}

// -- the trouble

void host_entrance::shed(const error& why) {
  const auto guard = std::scoped_lock{mutex_};
  const auto now = context_->clock->now();
  if (!troubled_ && (shed_count_ == 0 || now - counted_since_ > overload_period)) {
    counted_since_ = now;
    shed_count_ = 0;
  }
  if (++shed_count_ != overload_calls_min)
    return;
  last_reason_ = sentence_of(why);
  if (!troubled_ && troubles_ && phase_ != phase::closed)
    raise_trouble();
}

// The host runs the review, so the trouble of one that stays blocked does not end.
void host_entrance::raise_trouble() {
  troubled_ = true;
  shed_count_ = 0;
  troubles_->raise(
    {overload_condition, service_,
     fmt::format(
       "{} gets more calls than it can execute, and refuses some ({}). 'traffic' shows "
       "the methods. Add providers or instances, or make the methods faster",
       service_, last_reason_)});
  context_->clock->schedule(
    caf::strong_actor_ptr{host_}, overload_period,
    caf::make_message(service_timer{[this] { review_trouble(); }}));
}

void host_entrance::review_trouble() {
  const auto guard = std::scoped_lock{mutex_};
  if (shed_count_ >= overload_calls_min) {
    raise_trouble();
    return;
  }
  troubled_ = false;
  shed_count_ = 0;
  troubles_->end(overload_condition, service_);
}

} // namespace troupe::router
