#include "monitor/health/data_check_actor.hpp"

#include <chrono>
#include <memory>
#include <utility>

namespace troupe::monitor {

namespace {

constexpr auto data_check_deadline = duration{std::chrono::seconds{2}};
constexpr auto data_check_life = duration{std::chrono::milliseconds{250}};

// Further askers get the last result.
constexpr auto data_askers_max = std::size_t{1'000};

struct data_check_state {
  unreached_shards last = fail(ec::busy, "the masters have not answered yet");
  time_point valid_until{};
  std::vector<check_data> waiting;

  void take(const unreached_shards& x, time_point now) {
    last = x;
    valid_until = now + data_check_life;
    for (const auto& each : std::exchange(waiting, {}))
      each.done(last);
  }
};

} // namespace

data_check_actor::behavior_type make_data_check(
  data_check_actor::pointer self, const actors::actor_context* context,
  const masters_query& ask) {
  actors::install_defaults(self, context);
  const auto state = std::make_shared<data_check_state>();
  return {[=](const check_data& x) {
    if (
      context->clock->now() < state->valid_until
      || state->waiting.size() >= data_askers_max)
      return x.done(state->last);
    state->waiting.push_back(x);
    if (state->waiting.size() == 1)
      ask(self, data_check_deadline, {[=](const unreached_shards& y) {
            state->take(y, context->clock->now());
          }});
  }};
}

} // namespace troupe::monitor
