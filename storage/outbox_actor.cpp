#include "storage/outbox_actor.hpp"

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
      const auto shard = x.shard;
      auto slots = state->shards.contains(shard) ? slot_list{x.slots} : std::nullopt;
      state->shards.insert_or_assign(shard, std::move(x));
      tell(shard, true, std::move(slots));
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
      if (found == state->shards.end())
        return outbox_page{};
      try {
        return read_page(found->second, x);
      } catch (const unreadable_row& failure) {
        if (failure.why() != ec::corrupt)
          throw;
        return outbox_page{}; // The replica ends as soon as it applies something.
      }
    },
  };
}

} // namespace troupe::storage
