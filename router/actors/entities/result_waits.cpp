#include "router/actors/entities/result_waits.hpp"

#include "router/actors/outbox/message_marks.hpp"
#include "router/calls/message_calls.hpp"
#include "router/calls/method_options_wire.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router {

namespace {

constexpr auto result_poll_period = duration{std::chrono::seconds{1}};

// Time for the way back to the caller.
constexpr auto answer_margin_max = duration{std::chrono::milliseconds{500}};

// No caller's own numbers get this high, and those of views are higher.
constexpr auto first_result_call = std::uint64_t{1} << 62;

} // namespace

/// `result_waits` owns it until it is answered.
class result_waits::waiting_call : public std::enable_shared_from_this<waiting_call> {
public:
  using handler = std::function<void(const invocation&, responder)>;

  waiting_call(
    result_waits& all, call_name name, const invocation& x, const handler& handle,
    responder to)
      : all_{all}, name_{std::move(name)}, call_{x}, handle_{handle}, to_{std::move(to)},
        deadline_{all.runtime_.now() + x.remaining},
        until_{deadline_ - std::min(x.remaining / 10, answer_margin_max)},
        is_message_{is_message(x)} {
    call_.attempt = 1;
    call_.keyed = false;
    call_.answered_below = 0;
  }

  void run() {
    is_busy_ = true;
    is_stale_ = false;
    call_.id.number = first_result_call + ++all_.last_number_;
    call_.arrived.taken_at = now();
    call_.remaining = deadline_ - now();
    handle_(
      call_,
      responder{[itself = weak_from_this()](expected<std::string> x, answer_notes notes) {
        if (const auto self = itself.lock())
          self->ended(std::move(x), std::move(notes));
      }});
  }

  /// Runs the method soon, or again after the present run.
  void refresh() {
    is_stale_ = true;
    if (!std::exchange(is_busy_, true))
      in(duration::zero(), &waiting_call::run);
  }

private:
  [[nodiscard]] time_point now() const { return all_.runtime_.now(); }

  void in(duration delay, void (waiting_call::*what)()) {
    all_.runtime_.after(delay, [itself = weak_from_this(), what] {
      if (const auto self = itself.lock())
        std::invoke(what, *self);
    });
  }

  void plan_poll() {
    in(
      std::clamp(until_ - now(), duration::zero(), result_poll_period),
      &waiting_call::poll);
  }

  void poll() {
    if (now() >= until_ || all_.runtime_.is_draining())
      return answer(
        is_message_ ? with_detail(
          fail(ec::busy, sentence_of(running_)), attempt_detail::flow_running)
                    : running_,
        {});
    refresh();
    plan_poll();
  }

  void ended(expected<std::string> x, answer_notes notes) {
    if (x || x.error() != ec::app_failed || subject_of(x.error()) != flow_running_code)
      return answer(std::move(x), std::move(notes));
    if (!running_)
      plan_poll();
    running_ = std::move(x.error());
    is_busy_ = false;
    if (is_stale_)
      refresh();
  }

  void answer(expected<std::string> x, answer_notes notes) {
    all_.calls_.erase(name_);
    to_(std::move(x), std::move(notes));
  }

  result_waits& all_;
  call_name name_;
  invocation call_;
  const handler& handle_; // A copy would keep the host, and so itself, alive.
  responder to_;
  time_point deadline_;
  time_point until_;
  error running_; // The last failure with `flow_running_code`.
  bool is_message_;
  bool is_busy_ = false;
  bool is_stale_ = false;
};

void result_waits::serve(
  method_definition& method, std::function<std::string(const invocation&)> key_of) {
  method.waits = true;
  method.handle = [self = shared_from_this(),
                   handle = std::make_shared<const waiting_call::handler>(method.handle),
                   key_of = std::move(key_of)](const invocation& x, responder to) {
    // This call cannot wait for the preceding message, which may start the flow, so it is retried.
    if (x.keyed && predecessor_in(x.attachments, x.id))
      return to(
        fail(ec::busy, "a message for a result waits for the messages before it"));
    if (self->calls_.size() >= count_max)
      return to(fail(ec::busy, "too many calls wait for the results of flows"));
    auto name = call_name{key_of(x), ++self->last_number_};
    const auto call
      = std::make_shared<waiting_call>(*self, name, x, *handle, std::move(to));
    self->calls_.emplace(std::move(name), call);
    call->run();
  };
}

void result_waits::changed(const std::string& key) {
  if (calls_.empty())
    return;
  for (auto x = calls_.lower_bound({key, 0}); x != calls_.end() && x->first.first == key;
       ++x)
    x->second->refresh();
}

} // namespace troupe::router
