#include "apps/legacy/gateway_actor.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router {

namespace {

/// An actor that ends drops its calls without a word.
class awaited_call {
public:
  explicit awaited_call(call_ended done) : done_{std::move(done)} {}
  awaited_call(const awaited_call&) = delete;
  awaited_call& operator=(const awaited_call&) = delete;
  ~awaited_call() { end(fail(ec::stopping, "the node is ending")); }

  void end(expected<call_answer> result) {
    if (const auto done = std::exchange(done_, nullptr))
      done(std::move(result));
  }

private:
  call_ended done_;
};

external_call external_call_of(gateway_call x) {
  return {
    .service = std::move(x.service),
    .request = {
      .method = std::move(x.what.method),
      .content = std::move(x.what.content),
      .form = x.what.form,
      .idempotent = x.what.idempotent,
      .trace = x.what.trace,
      .deadline = x.what.deadline,
      .attachments = std::move(x.what.attachments)}};
}

expected<call_answer> call_answer_of(const external_answer& x) {
  if (x.why)
    return x.why;
  return call_answer{x.content, x.attempts, x.took, x.trace};
}

call_ended delivering(caf::typed_response_promise<call_answer> promise) {
  return [promise](expected<call_answer> result) mutable {
    if (result)
      promise.deliver(std::move(*result));
    else
      promise.deliver(std::move(result.error()));
  };
}

} // namespace

void call_through(const external_calls_actor& calls, gateway_call x, call_ended done) {
  const auto awaited = std::make_shared<awaited_call>(std::move(done));
  caf::anon_send(
    calls,
    external_request{external_call_of(std::move(x)), [awaited](const external_answer& y) {
                       awaited->end(call_answer_of(y));
                     }});
}

gateway_actor::behavior_type make_gateway(
  gateway_actor::pointer self, const actors::actor_context* context,
  const parts::locator* locator, const service_router_actor& routes) {
  actors::install_defaults(self, context);
  return {
    [self, locator](gateway_call& x) {
      // The deadline of the call itself comes first.
      const auto timeout = std::chrono::minutes{1} + x.what.deadline.value_or(duration{});
      auto promise = self->make_response_promise<call_answer>();
      const auto done = delivering(promise);
      self
        ->request(
          locator->get<external_calls_actor>(), timeout, external_call_of(std::move(x)))
        .then(
          [done](const external_answer& y) { done(call_answer_of(y)); },
          [done](const error& why) { done(actors::ours(why)); });
      return promise;
    },
    [routes](const registry::service_name&) { return routes; },
  };
}

consumer_actor::behavior_type make_consumer(
  consumer_actor::stateful_pointer<consumer_state> self,
  const actors::actor_context* context, const call_config& config,
  const std::string& service, random_source random, const service_router_actor& routes) {
  actors::install_defaults(self, context);
  auto& environment = self->state.environment;
  environment.context = context;
  environment.router = routes;
  environment.calls = config;
  auto* calls = &self->state.calls.emplace(
    &environment, "", random, caf::actor_cast<service_client_parts>(self));
  calls->watch(service);
  return {
    [self, calls, service](call_request& x) {
      auto promise = self->make_response_promise<call_answer>();
      calls->call(service, std::move(x), delivering(promise));
      return promise;
    },
    [calls](const routes_changed& x) { calls->on(x); },
    [calls](const provider_lost& x) { calls->on(x); },
    [calls](invocation_result& x) { calls->on(x); },
    [calls](result_batch& x) { calls->on(x); },
    [calls](send_held x) { calls->on(x); },
    [calls](caf::tick_atom, std::uint64_t number) { calls->tick(number); },
  };
}

} // namespace troupe::router
