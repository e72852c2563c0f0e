#include "monitor/live/live_actor.hpp"

#include <chrono>
#include <cstdint>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

// Timers follow another clock than seconds do, and must not ring before the end of one.
constexpr auto after_the_second = duration{2ms};

} // namespace

live_state::~live_state() {
  if (meter_)
    environment_.context->metrics->alarm().set(nullptr);
}

void live_state::start(live_environment environment) {
  environment_ = std::move(environment);
  history_.emplace(
    environment_.source, second_at(environment_.context->clock->wall_time()));
  meter_.emplace(*environment_.context->metrics);
  set_alarm();
}

void live_state::set_alarm() {
  environment_.context->metrics->alarm().set([self = caf::actor_cast<live_actor>(self_)] {
    caf::anon_send(self, requests_began{});
  });
}

void live_state::wake() {
  if (counting_since_)
    return;
  auto& clock = *environment_.context->clock;
  const auto passed = duration{clock.wall_time().time_since_epoch() % 1s};
  counting_since_ = clock.now() - passed;
  clock.after(self_, 1s - passed + after_the_second, caf::tick_atom_v);
}

void live_state::tick() {
  const auto& clock = *environment_.context->clock;
  const auto length = std::chrono::floor<std::chrono::seconds>(
    clock.now() - std::exchange(counting_since_, std::nullopt).value_or(clock.now()));
  // Before the metrics are read, so that each request is either read or reported.
  set_alarm();
  const auto figures = meter_->take();
  history_->counted(
    figures, second_at(clock.wall_time()) - 1,
    static_cast<std::uint32_t>(length.count()));
  pass_on();
  if (!figures.empty() || history_->has_more_to_copy())
    wake();
}

void live_state::pass_on() {
  if (const auto copy = history_->next_copy())
    environment_.pass(self_, *copy, [this](const expected<std::string>& keeper) {
      history_->copied(keeper);
      if (history_->has_more_to_copy())
        wake();
    });
}

live_actor::behavior_type
make_live(live_actor::stateful_pointer<live_state> self, live_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](const seconds_query& x) {
      return known_seconds{state->book().known(x.first)};
    },
    [state](foreign_seconds& x) {
      state->book().keep(std::move(x.what));
      return caf::ok_atom_v;
    },
    [state](const requests_began&) { state->wake(); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace troupe::monitor
