#include "apps/lab/world/receiver_faults.hpp"

#include "actors/base/marks.hpp"
#include "router/calls/message_calls.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <optional>
#include <utility>

namespace troupe::lab {

namespace {

// Longer than the deadline of a call. Minutes would make each run many times as long.
constexpr auto receiver_hold_max = duration{std::chrono::seconds{15}};

// With more, little work would complete during the faults.
constexpr auto receiver_crashes_max = 2;
constexpr auto receiver_crash_within = duration{std::chrono::milliseconds{20}};

error pretended_exception() {
  return fail(ec::internal, "the simulator pretends that the method has thrown");
}

/// Lets the method run, and answers with `why` in place of its result.
router::responder
with_failure(const router::responder& respond, const error& why, router::outcome how) {
  return router::responder{[respond, why, how](const expected<std::string>& /*result*/) {
    respond(why, {.failure = how});
  }};
}

} // namespace

/// One method of one host.
struct receiver_faults::receiver {
  std::function<void(const router::invocation&, router::responder)> handle;
  router::service_runtime* runtime = nullptr;
  std::string node;
};

receiver_faults::receiver_faults(environment in, random_source random)
    : in_{std::move(in)}, random_{random} {}

router::service_definition
receiver_faults::disturbed(router::service_definition x, const std::string& node) {
  if (x.entity_field != 0)
    return x;
  x.make_methods = [this, node, fixed = x.methods,
                    make = std::move(x.make_methods)](router::service_runtime& runtime) {
    auto methods = make ? make(runtime) : fixed;
    for (auto& each : methods)
      if (!each.open)
        each.handle = std::bind_front(
          &receiver_faults::receive, this,
          std::make_shared<const receiver>(receiver{each.handle, &runtime, node}));
    return methods;
  };
  return x;
}

void receiver_faults::receive(
  const std::shared_ptr<const receiver>& by, const router::invocation& x,
  router::responder respond) {
  if (!router::is_message(x))
    return by->handle(x, std::move(respond));
  if (buggify<"messages: a receiver throws before its effect">())
    return respond(pretended_exception());

  if (buggify<"messages: a receiver throws after its effect">())
    respond = with_failure(respond, pretended_exception(), router::outcome::failed);
  else if (buggify<"messages: the reply of a receiver is lost">())
    respond = with_failure(
      respond, fail(ec::link_lost, "the simulator has lost the reply"),
      router::outcome::abandoned);
  else if (const auto delay
           = buggify_delay<"messages: a receiver answers late">(receiver_hold_max);
           delay > duration{})
    respond = with_late_reply(*by, delay, respond);

  if (
    in_.strike && crash_count_ < receiver_crashes_max
    && buggify<"messages: the node of a receiver crashes">())
    crash_soon(by->node);

  const auto delay = buggify_delay<"messages: a receiver begins late">(receiver_hold_max);
  if (delay == duration{})
    return by->handle(x, std::move(respond));
  auto late = x;
  late.remaining = std::max(x.remaining - delay, duration{});
  late.arrived = {};
  // A timer can outlive its host, and the app's object must not.
  hold(*by, delay, [weak = std::weak_ptr{by}, late = std::move(late), respond] {
    try {
      if (const auto method = weak.lock())
        method->handle(late, respond);
    } catch (const std::exception& why) { // As the host does.
      respond(fail(ec::internal, why.what()));
    }
  });
}

void receiver_faults::hold(
  const receiver& in, duration length, std::function<void()> release) {
  held_until_ = std::max(held_until_, in_.engine->now() + length);
  in.runtime->after(length, std::move(release));
}

// The timer is set first, because a method also answers while its host is destroyed.
router::responder receiver_faults::with_late_reply(
  const receiver& in, duration delay, const router::responder& respond) {
  const auto first = std::make_shared<std::optional<std::function<void()>>>();
  const auto meet = [first](const std::function<void()>& answer) {
    if (!*first)
      *first = answer;
    else
      (answer ? answer : **first)();
  };
  hold(in, delay, [meet] { meet({}); });
  return router::responder{[meet, respond](const expected<std::string>& result) {
    meet([respond, result] { respond(result); });
  }};
}

void receiver_faults::crash_soon(const std::string& node) {
  ++crash_count_;
  const auto delay = random_.between(duration{}, receiver_crash_within);
  const auto crash = planned_fault{
    .at = in_.engine->now() + delay,
    .kind = fault_kind::restart,
    .seed = random_(),
    .target = node};
  in_.engine->after(delay, [this, crash] { in_.strike(crash); });
}

} // namespace troupe::lab
