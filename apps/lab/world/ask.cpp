#include "apps/lab/world/ask.hpp"

#include "router/calls/external_calls_actor.hpp"

#include <chrono>

#include <caf/actor_cast.hpp>

namespace troupe::lab {

namespace {

// The node keeps the deadline of the call. This one is for a node that is stuck.
constexpr auto answer_max = duration{std::chrono::minutes{1}};

} // namespace

bool takes_calls(const machine& x) {
  return x.up() && x.find<router::external_calls_actor>() != nullptr;
}

parts::admin_actor admin_of(const machine& x) {
  if (!x.ready() || x.paused())
    return {};
  return caf::actor_cast<parts::admin_actor>(
    x.find<const router::service_client_environment*>()->names->find(parts::admin_name));
}

void call_service(
  caf::actor_system& system, const machine& through, const std::string& service,
  router::call_request what, const router::call_ended& done, std::string key) {
  const auto limit = answer_max + what.deadline.value_or(duration{});
  ask<router::external_answer>(
    system, through.find<router::external_calls_actor>(), limit,
    router::external_call{service, std::move(what), std::move(key)},
    [done, &through, life = through.life_count()](router::external_answer& x) {
      // A simulated kill destroys handlers, which then fail their calls. A real one is silent.
      if (x.why == ec::internal && (!through.up() || through.life_count() != life))
        done(fail(ec::link_lost, "the node was killed"));
      else if (x.why)
        done(std::move(x.why));
      else
        done(router::call_answer{std::move(x.content), x.attempts, x.took, x.trace});
    },
    [done](error& why) { done(std::move(why)); });
}

} // namespace troupe::lab
