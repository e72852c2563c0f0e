#include "cluster/link/link_config.hpp"
#include "cluster/link/links_actor.hpp"
#include "cluster/link/parts.hpp"

namespace troupe::cluster {

namespace {

std::vector<actors::child_spec> links_children(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto* shared = in.make<link_environment>(link_environment{
      &in.context, in.locator->get<actors::transport*>(),
      in.locator->get<const actors::message_codecs*>(), in.names,
      parts::alerts_of(*in.locator), in.locator->get<parts::awaited_rules>()});
    auto local = in.locator->get<local_identity>();
    local.process = in.random() | 1U;
    const auto links = engine.spawn(
      make_links, shared, in.config_of<link_config>(), local, in.random.fork());
    in.locator->put(links);
    return actors::child_handle{links};
  };
  return {{"links", start}};
}

} // namespace

parts::part links_part() {
  return {
    .name = "links",
    .config = {schema_of<link_config>()},
    .children = links_children,
  };
}

} // namespace troupe::cluster
