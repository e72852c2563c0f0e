#include "router/join/seed_writer_actor.hpp"

#include "actors/base/bytes.hpp"
#include "router/join/seed_folder.hpp"

#include <map>
#include <string>
#include <vector>

#include <caf/actor_cast.hpp>

namespace troupe::router {

namespace {

struct known_seeds {
  std::map<node_id, std::string> running; // The link addresses of other members.
  std::string written;

  [[nodiscard]] std::string text() const {
    auto addresses = std::vector<std::string>{};
    for (const auto& each : running)
      if (addresses.size() < kept_seeds_max)
        addresses.push_back(each.second);
    return seed_file_text(addresses);
  }
};

} // namespace

cluster::member_listener::behavior_type make_seed_writer(
  cluster::member_listener::pointer self, const actors::actor_context* context,
  const std::shared_ptr<disk>& folder, const node_id& own, const cluster_id& of,
  const cluster::membership_actor& membership) {
  actors::install_defaults(self, context);
  if (
    auto why
    = replace_file(*folder, cluster_id_file_name, as_bytes(to_string(of) + "\n")))
    context->log.warn(
      "the id of the cluster cannot be stored in join.seeds_dir", "why", render(why));
  self->send(
    membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self)});
  const auto known = std::make_shared<known_seeds>();
  return {[=](const cluster::member_news& x) {
    if (x.about.node.id == own)
      return;
    if (!present(x.about.state)) {
      // It may return, so it stays in the file until another change.
      known->running.erase(x.about.node.id);
      return;
    }
    known->running.insert_or_assign(x.about.node.id, x.about.endpoints.link);
    const auto text = known->text();
    if (text == known->written)
      return;
    if (auto why = replace_file(*folder, seed_file_name, as_bytes(text)))
      context->log.warn(
        "the addresses of members cannot be stored in join.seeds_dir", "why",
        render(why));
    else
      known->written = text;
  }};
}

} // namespace troupe::router
