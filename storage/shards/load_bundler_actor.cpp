#include "storage/shards/load_bundler_actor.hpp"

#include "actors/engine/turn_end.hpp"

#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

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
