#include "cluster/founding/founding_actor.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/parts.hpp"

namespace troupe::cluster {

namespace {

std::vector<actors::child_spec> founding_children(parts::environment& in) {
  const auto start = [&in] {
    const auto config = in.get<founding_config>();
    const auto self = in.get<stored_identity>();
    auto core = founding{config, self.id, self.name, self.agreed, in.random.fork()};
    return in.spawn_blocking(
      make_founding, &in.context, in.get<disk*>(), in.get<links_actor>(), std::move(core),
      duration{config.retry_interval});
  };
  return {in.child("founding", start, founding_name)};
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
