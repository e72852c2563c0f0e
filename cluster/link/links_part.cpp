#include "cluster/link/link_config.hpp"
#include "cluster/link/links_actor.hpp"
#include "cluster/link/parts.hpp"

namespace troupe::cluster {

namespace {

std::vector<actors::child_spec> links_children(parts::environment& in) {
  const auto start = [&in] {
    const auto* shared = in.make<link_environment>(link_environment{
      &in.context, in.get<actors::transport*>(), in.get<const actors::message_codecs*>(),
      in.names, parts::alerts_of(*in.locator), in.get<parts::awaited_rules>()});
    auto local = in.get<local_identity>();
    local.process = in.random() | 1U;
    return in.engine->spawn(
      make_links, shared, in.config_of<link_config>(), local, in.random.fork());
  };
  return {in.child("links", start)};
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
