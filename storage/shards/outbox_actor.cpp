#include "storage/shards/outbox_actor.hpp"

#include "actors/base/marks.hpp"
#include "storage/shards/outbox_pages.hpp"

#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

/// Announces the rows of slots that have arrived. To read all slots again would take longer
/// than the next move.
void announce_rows(
  outbox_actor::stateful_pointer<outbox_state> self, shard_id shard,
  const slot_range& arrived) {
  constexpr auto page_count = std::size_t{1'000};
  constexpr auto page_bytes = std::size_t{1} << 20;
  const auto& pages = *self->state.shards.at(shard);
  for (auto from = std::optional{outbox_place{arrived.first, {}}};
       from && self->state.listener;) {
    const auto count_max
      = buggify<"messages: arrived rows are announced in pairs">() ? 2 : page_count;
    auto page = pages.read({shard, *from, count_max, page_bytes, arrived.last});
    from = std::move(page.next);
    if (!page.rows.empty()) {
      mark<"messages: a slot arrives with rows">();
      self->send(self->state.listener, outbox_grew{shard, std::move(page.rows)});
    }
  }
}

} // namespace

outbox_actor::behavior_type make_outbox(
  outbox_actor::stateful_pointer<outbox_state> self,
  const actors::actor_context* context) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  const auto tell = [self, state](outbox_owned x) {
    x.reader = caf::actor_cast<outbox_reader>(self);
    if (state->listener)
      self->send(state->listener, std::move(x));
  };
  return {
    [=](const outbox_opened& x) {
      auto& pages = state->shards[x.shard];
      if (!pages) {
        pages = std::make_shared<outbox_pages>();
        pages->open(x);
        tell({x.shard, true, {}});
        return;
      }
      const auto arrived = pages->open(x);
      tell({x.shard, true, {}, x.slots, arrived});
      for (const auto& range : arrived)
        announce_rows(self, x.shard, range);
    },
    [=](const outbox_closed& x) {
      state->shards.erase(x.shard);
      tell({x.shard, false, {}});
    },
    [=](const outbox_committed& x) {
      const auto found = state->shards.find(x.shard);
      if (found == state->shards.end())
        return;
      if (auto added = found->second->add(x); state->listener && !added.empty())
        self->send(state->listener, outbox_grew{x.shard, std::move(added)});
    },
    [=](const subscribe_outbox& x) {
      state->listener = x.listener;
      for (const auto& [shard, pages] : state->shards)
        tell({shard, true, {}});
    },
    [=](const read_outbox& x) {
      const auto found = state->shards.find(x.shard);
      return found == state->shards.end() ? outbox_page{{}, {}, true}
                                          : found->second->read(x);
    },
  };
}

} // namespace troupe::storage
