#include "router/entities/receipts_actor.hpp"

#include "router/data/ask_data.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

constexpr auto receipts_tick = duration{std::chrono::seconds{2}};
constexpr auto sweeps_in_retention = 4;

} // namespace

void receipts_state::start(receipts_environment in) {
  in_ = std::move(in);
  auto& deleted = in_.context->metrics->make_counter(
    "troupe_router_outbox_receipts_deleted_total",
    "Replies of entities that were deleted, because no sender repeats their calls.");
  sweep_.emplace(receipt_sweep::tools{
    [this](data_read_request x, const rows_answered& done) { read(std::move(x), done); },
    [this](data_write_request x, const rows_answered& done) {
      ask_data(self_, in_.data, std::move(x), done);
    },
    [this] { return whole_for_ > in_.retention; },
    [&deleted](std::size_t count) { deleted.add(count); }});
  ticked_at_ = in_.context->clock->wall_time();
  in_.context->clock->after(self_, receipts_tick, caf::tick_atom_v);
}

// A shard that is down must not slow the sweep of the others.
void receipts_state::read(data_read_request x, const rows_answered& done) {
  const auto map = in_.locator->read()->map;
  if (const auto shard = map->shard_of(x.in); !shard || !map->master_of(*shard))
    x.time_left = std::chrono::milliseconds{1};
  ask_data(self_, in_.data, std::move(x), done);
}

void receipts_state::tick() {
  auto& clock = *in_.context->clock;
  clock.after(self_, receipts_tick, caf::tick_atom_v);
  const auto now = clock.now();
  const auto view = in_.locator->read();
  const auto wall = clock.wall_time(); // A jump makes lists due as a pause does.
  const auto was_paused = wall - std::exchange(ticked_at_, wall) > 2 * receipts_tick;
  auto is_whole = !was_paused && !view->map->ranges().empty();
  auto own = std::vector<storage::slot_range>{};
  for (const auto& [slots, shard] : view->map->ranges()) {
    const auto master = view->map->master_of(shard);
    is_whole = is_whole && master;
    if (master == view->self)
      own.push_back(slots);
  }
  whole_for_ = is_whole ? whole_for_ + receipts_tick : duration::zero();
  if (own.empty() || now < sweep_at_)
    return;
  sweep_at_ = now + in_.retention / sweeps_in_retention;
  sweep_->begin(std::move(own), storage::to_wall_ms(wall));
}

receipts_actor::behavior_type
make_receipts(receipts_state::pointer self, receipts_environment in) {
  actors::install_defaults(self, in.context);
  self->state.start(std::move(in));
  return {[self](caf::tick_atom) { self->state.tick(); }};
}

} // namespace troupe::router
