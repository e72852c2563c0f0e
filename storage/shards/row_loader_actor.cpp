#include "storage/shards/row_loader_actor.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "actors/engine/turn_end.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/shards/timed_work.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <span>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

/// Rows that are loaded at one time. A request is then tried again, because it may not need
/// the others.
constexpr auto load_bytes_max = std::size_t{16} << 20;

/// A row that takes longer was not in the system's cache.
constexpr auto cached_row_time_max = std::chrono::microseconds{60};

/// One loader works on a bundle for at most so long.
constexpr auto bundle_time_max = std::chrono::milliseconds{1};

/// Reads the rows of the first loads in one call of the store, and removes these from `asked`.
rows_found load_some(const store& from, std::span<row_load>& asked) {
  auto places = std::vector<row_place>{};
  places.reserve(asked.size());
  for (const auto& x : asked)
    places.insert(places.end(), x.rows.begin(), x.rows.end());
  const auto is_short
    = places.size() > 1 && buggify<"storage: a load brings only its first rows">();
  auto found = from.get_many(places, is_short ? 1 : load_bytes_max);
  auto result = rows_found{};
  result.loads.reserve(asked.size());
  for (auto rest = std::span{found}; !rest.empty(); asked = asked.subspan(1)) {
    const auto own = rest.first(std::min(rest.size(), asked.front().rows.size()));
    result.loads.push_back(
      {std::move(asked.front()),
       {std::make_move_iterator(own.begin()), std::make_move_iterator(own.end())}});
    rest = rest.subspan(own.size());
  }
  TROUPE_ASSERT(!result.loads.empty());
  return result;
}

/// Ends only the replica if its store is damaged. Other errors concern all replicas.
template <class Read>
void unless_damaged(
  row_loader_actor::pointer self, const replica_actor& owner, const Read& read) {
  try {
    read();
  } catch (const unreadable_row& failure) {
    if (failure.why() != ec::corrupt)
      throw;
    self->send_exit(owner, failure.why());
  }
}

void load_all(row_loader_actor::pointer self, load_job& x, std::span<row_load> rest) {
  unless_damaged(self, x.to, [&] {
    while (!rest.empty())
      self->send(x.to, load_some(*x.from, rest));
  });
}

void load_together(
  row_loader_actor::pointer self, const actors::node_clock& clock, load_bundle& x) {
  auto answers = std::vector<std::pair<replica_actor, rows_found>>{};
  const auto begin = clock.now();
  auto next = x.jobs.begin();
  for (auto before = begin; next != x.jobs.end();) {
    auto& job = *next++;
    const auto load_count = static_cast<int>(job.asked.size());
    unless_damaged(self, job.to, [&] {
      auto rest = std::span{job.asked};
      auto found = load_some(*job.from, rest);
      if (rest.empty()) {
        answers.emplace_back(job.to, std::move(found));
        return;
      }
      self->send(job.to, std::move(found)); // It is large.
      load_all(self, job, rest);
    });
    const auto now = clock.now();
    const auto took = now - std::exchange(before, now);
    if (took > load_count * cached_row_time_max || now - begin > bundle_time_max)
      break;
  }
  for (auto i = std::size_t{0}; next != x.jobs.end(); ++i)
    self->send(x.helpers->at(i % x.helpers->size()), std::move(*next++));
  for (auto& [to, found] : answers)
    self->send(to, std::move(found));
}

} // namespace

row_loader_actor::behavior_type make_row_loader(
  row_loader_actor::pointer self, const actors::actor_context* context, disk_room* room) {
  actors::install_defaults(self, context);
  return {
    [self, context, room](load_job& x) {
      const auto timed = timed_work{room, *context->clock, disk_work::load};
      load_all(self, x, x.asked);
    },
    [self, context, room](load_bundle& x) {
      const auto timed = timed_work{room, *context->clock, disk_work::load};
      load_together(self, *context->clock, x);
    },
    // Not timed: a scan or a script may take long on a good disk.
    [self](const read_job& x) {
      unless_damaged(self, x.to, [&] {
        self->send(
          x.to, read_answered{
                  read_as_of(x.asked, x.commands, *x.rows), x.asked.scan != nullptr});
      });
    }};
}

load_bundler_actor::behavior_type make_load_bundler(
  load_bundler_actor::stateful_pointer<load_bundler_state> self,
  const actors::actor_context* context, const std::vector<row_loader_actor>& loaders) {
  actors::install_defaults(self, context);
  const auto helpers
    = std::make_shared<const std::vector<load_taker>>(loaders.begin(), loaders.end());
  return {
    [self](load_job& x) {
      if (self->state.jobs.empty())
        actors::send_at_turn_end(
          caf::actor_cast<caf::strong_actor_ptr>(self),
          caf::make_message(caf::flush_atom_v));
      self->state.jobs.push_back(std::move(x));
    },
    [self, loaders, helpers](caf::flush_atom) {
      self->send(
        loaders[self->state.bundle_count++ % loaders.size()],
        load_bundle{std::exchange(self->state.jobs, {}), helpers});
    }};
}

} // namespace troupe::storage
