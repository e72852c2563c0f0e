#include "storage/shards/outbox_actor.hpp"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

outbox_page read_page(const outbox_opened& of, const read_outbox& what) {
  auto result = outbox_page{};
  auto bytes = std::size_t{0};
  for (const auto& range : of.slots)
    for (auto in = std::max(range.first, what.from.in); in <= range.last;
         in = in.next()) {
      const auto from = in == what.from.in ? std::string_view{what.from.key} : "";
      of.rows->scan({in, space::outbox}, from, [&](std::string_view key, const row& x) {
        if (result.rows.size() == what.count_max || bytes >= what.bytes_max) {
          result.next = outbox_place{in, std::string{key}};
          return false;
        }
        result.rows.push_back({in, std::string{key}, x.bytes, x.version});
        bytes += key.size() + x.bytes.size();
        return true;
      });
      if (result.next)
        return result;
    }
  return result;
}

/// Returns no rows if the store is damaged. Its replica ends as soon as it applies something.
outbox_page read_page_if_whole(const outbox_opened& of, const read_outbox& what) {
  try {
    return read_page(of, what);
  } catch (const unreadable_row& failure) {
    if (failure.why() != ec::corrupt)
      throw;
    return {};
  }
}

/// Returns the slots of `now` that `before` lacks.
std::vector<slot_range>
arrived_slots(const std::vector<slot_range>& before, const std::vector<slot_range>& now) {
  auto result = std::vector<slot_range>{};
  for (const auto& range : now)
    for (auto x = range.first; x <= range.last; x = x.next())
      if (const auto had = std::ranges::lower_bound(before, x, {}, &slot_range::last);
          had == before.end() || !had->contains(x))
        result.push_back({x, x});
  return result;
}

/// Announces the rows of slots that have arrived, as if they were just written. To read all
/// slots again would take longer than the next move.
void announce_rows(
  outbox_actor::stateful_pointer<outbox_state> self, const outbox_opened& arrived) {
  constexpr auto page_count = std::size_t{1'000};
  constexpr auto page_bytes = std::size_t{1} << 20;
  for (auto from = std::optional{outbox_place{}}; from && self->state.listener;) {
    auto page
      = read_page_if_whole(arrived, {arrived.shard, *from, page_count, page_bytes});
    from = std::move(page.next);
    if (!page.rows.empty())
      self->send(self->state.listener, outbox_grew{arrived.shard, std::move(page.rows)});
  }
}

} // namespace

std::vector<outbox_row> messages_in(const apply_batch& x) {
  auto result = std::vector<outbox_row>{};
  for (const auto& each : x.records)
    if (const auto* write = std::get_if<write_record>(&each->payload))
      for (const auto& effect : write->effects)
        if (effect.space == space::outbox && effect.value)
          result.push_back(
            {write->in, effect.key, effect.value->bytes, effect.value->version});
  return result;
}

outbox_actor::behavior_type make_outbox(
  outbox_actor::stateful_pointer<outbox_state> self,
  const actors::actor_context* context) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  using slot_list = std::optional<std::vector<slot_range>>;
  const auto tell = [self, state](shard_id shard, bool owned, slot_list slots = {}) {
    if (state->listener)
      self->send(
        state->listener,
        outbox_owned{
          shard, owned, caf::actor_cast<outbox_reader>(self), std::move(slots)});
  };
  return {
    [=](outbox_opened& x) {
      const auto [known, is_new] = state->shards.try_emplace(x.shard, x);
      tell(x.shard, true, is_new ? std::nullopt : slot_list{x.slots});
      announce_rows(self, {x.shard, x.rows, arrived_slots(known->second.slots, x.slots)});
      known->second = std::move(x);
    },
    [=](const outbox_closed& x) {
      state->shards.erase(x.shard);
      tell(x.shard, false);
    },
    [=](outbox_grew& x) {
      if (state->listener)
        self->send(state->listener, std::move(x));
    },
    [=](const subscribe_outbox& x) {
      state->listener = x.listener;
      for (const auto& [shard, opened] : state->shards)
        tell(shard, true);
    },
    [=](const read_outbox& x) {
      const auto found = state->shards.find(x.shard);
      return found == state->shards.end() ? outbox_page{}
                                          : read_page_if_whole(found->second, x);
    },
  };
}

} // namespace troupe::storage
