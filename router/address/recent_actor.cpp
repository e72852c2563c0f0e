#include "router/address/recent_actor.hpp"

#include "actors/net/port_roster_io.hpp"

#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router {

void recent_actor_state::start(recent_environment environment) {
  environment_ = std::move(environment);
  // The roster outlives the actor system, so it must not keep the actor.
  environment_.ports->watch_arrivals(environment_.host, [weak = self_->address()] {
    if (const auto actor = caf::actor_cast<recent_actor>(weak))
      caf::anon_send(actor, clients_arrived{});
  });
}

void recent_actor_state::on(const clients_arrived&) {
  auto all = std::vector<client_connection>{};
  for (auto& x : environment_.ports->take_arrivals())
    all.push_back({x.port, std::move(x.client.host), x.client.port});
  core_.accepted(all, environment_.context->clock->now());
  share();
}

void recent_actor_state::on(const connections_listed& x) {
  core_.listed(x.began);
  share();
}

void recent_actor_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    share();
}

void recent_actor_state::share() {
  auto& clock = *environment_.context->clock;
  if (const auto text = core_.share(clock.now()))
    environment_.publish(*text);
  alarm_.plan(self_, clock, core_.due());
}

recent_actor::behavior_type make_recent_sharer(
  recent_actor::stateful_pointer<recent_actor_state> self,
  const recent_environment& environment) {
  actors::install_defaults(self, environment.context);
  self->state.start(environment);
  return {
    [self](const clients_arrived& x) { self->state.on(x); },
    [self](const connections_listed& x) { self->state.on(x); },
    [self](caf::tick_atom, std::uint64_t number) { self->state.tick(number); },
  };
}

} // namespace troupe::router
