#include "actors/limits/ticker_actor.hpp"

#include "actors/engine/behavior.hpp"

#include <chrono>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors {

namespace {

using ticker_actor = caf::typed_actor<caf::reacts_to<caf::tick_atom>>;

// Pauses of this length or more end at its nearest multiple, so that the tickers of an idle node
// share one wake-up of its loop.
constexpr auto common_beat = std::chrono::seconds{2};

struct ticker_state {
  ticker_state() = default;
  static inline constexpr const char* name = "ticker";
  periodic_task task;
};

ticker_actor::behavior_type make_ticker(
  ticker_actor::stateful_pointer<ticker_state> self, const actor_context* context,
  periodic_task task) {
  install_defaults(self, context);
  self->state.task = std::move(task);
  self->send(self, caf::tick_atom_v);
  return {[self, context](caf::tick_atom) {
    auto pause = self->state.task();
    if (pause >= common_beat) {
      pause += common_beat / 2;
      pause -= (context->clock->now() + pause).time_since_epoch() % common_beat;
    }
    context->clock->after(self, pause, caf::tick_atom_v);
  }};
}

} // namespace

child_spec
ticker(parts::environment& in, std::string name, task_kind kind, periodic_task task) {
  const auto start = [&in, kind, task = std::move(task)](
                       caf::actor_system& engine) -> expected<child_handle> {
    if (kind == task_kind::blocking)
      return child_handle{in.spawn_blocking(make_ticker, &in.context, task)};
    return child_handle{engine.spawn(make_ticker, &in.context, task)};
  };
  return {.name = std::move(name), .start = start};
}

} // namespace troupe::actors
