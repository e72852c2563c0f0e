#include "actors/base/containers.hpp"
#include "actors/os/posix_disk.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/membership/parts.hpp"
#include "router/join/join_config.hpp"
#include "router/join/parts.hpp"
#include "router/join/seed_folder.hpp"
#include "router/join/seed_writer_actor.hpp"
#include "router/join/token_rpcs.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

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
