#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/os/posix_disk.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/membership/messages.hpp"
#include "cluster/membership/parts.hpp"
#include "router/issuers/parts.hpp"
#include "router/join/seed_folder.hpp"
#include "router/join/token_rpcs.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

namespace {

// Keeps the files of `seed_folder.hpp` up to date. Blocks on the disk.
//
// Unlike the seed keeper of membership, it writes at once, because the first address decides
// whether this node may create a cluster. A failure does not end the node.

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

/// Spawn function.
/// @pre `context` outlives the actor.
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

error check_seed_folder(const config_set& config) {
  const auto& folder = config.of<join_config>().seeds_dir;
  if (folder.empty())
    return {};
  const auto seeds = read_seed_folder(folder);
  return seeds ? error{} : seeds.error();
}

void add_kept_seeds(parts::environment& in) {
  const auto& folder = in.config_of<join_config>().seeds_dir;
  if (folder.empty())
    return;
  const auto kept = read_seed_folder(folder);
  if (kept && kept->empty())
    return;
  auto founding = in.get<cluster::founding_config>();
  auto seeds = in.get<cluster::seed_list>();
  // The cluster that this node would create alone exists already, or that cannot be ruled out.
  if (founding.founders.size() == 1)
    founding.founders.clear();
  const auto own = in.get<cluster::member>().endpoints.link;
  if (!kept)
    in.context.log.error("the seeds cannot be read", "why", kept.error());
  for (const auto& x : kept ? *kept : std::vector<std::string>{})
    if (x != own && !has_element(seeds.addresses, x)) {
      seeds.addresses.push_back(x);
      founding.seeds.push_back(x);
    }
  in.locator->put(std::move(founding));
  in.locator->put(std::move(seeds));
}

std::vector<actors::child_spec> join_children(parts::environment& in) {
  const auto folder = in.config_of<join_config>().seeds_dir;
  if (folder.empty())
    return {};
  const auto start = [&in, folder](caf::actor_system&) {
    return expected<actors::child_handle>{in.spawn_blocking(
      make_seed_writer, &in.context,
      std::shared_ptr<disk>{std::make_shared<actors::posix_disk>(folder)},
      in.get<cluster::member>().node.id, in.get<cluster::charter>().cluster,
      in.get<cluster::membership_actor>())};
  };
  return {{"seed-writer", start}};
}

} // namespace

parts::part join_part() {
  return {
    .name = "join",
    .stage = parts::part_stage::member,
    .needs = {"membership", "data"},
    .config = {schema_of<join_config>()},
    .prepare = add_kept_seeds,
    .children = join_children,
    .rpcs = token_rpcs(),
    .commands = {token_command()},
    .check_files = check_seed_folder,
  };
}

} // namespace troupe::router
