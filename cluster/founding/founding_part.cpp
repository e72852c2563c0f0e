#include "cluster/founding/founding_actor.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/founding/parts.hpp"

namespace troupe::cluster {

namespace {

std::vector<actors::child_spec> founding_children(parts::environment& in) {
  const auto start = [&in](caf::actor_system&) -> expected<actors::child_handle> {
    const auto config = in.locator->get<founding_config>();
    const auto self = in.locator->get<stored_identity>();
    auto core = founding{config, self.id, self.name, self.agreed, in.random.fork()};
    const auto actor = in.spawn_blocking(
      make_founding, &in.context, in.locator->get<disk*>(),
      in.locator->get<links_actor>(), std::move(core), duration{config.retry_interval});
    in.names->put(founding_name, caf::actor_cast<caf::strong_actor_ptr>(actor));
    in.locator->put(actor);
    return actors::child_handle{actor};
  };
  return {{"founding", start}};
}

} // namespace

parts::part founding_part() {
  return {
    .name = "founding",
    .needs = {"links"},
    .children = founding_children,
  };
}

} // namespace troupe::cluster
