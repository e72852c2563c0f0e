#include "apps/setup/own_seeds.hpp"

#include "apps/node/data_directory.hpp"
#include "apps/node/node_config.hpp"
#include "apps/setup/config_plan.hpp"
#include "apps/setup/start.hpp"
#include "cluster/link/link_config.hpp"
#include "cluster/membership/admin.pb.h"
#include "router/join/seed_folder.hpp"

#include <algorithm>
#include <iostream>

namespace troupe::apps {

namespace {

/// False if the node does not tell.
bool runs_alone(const machine& x) {
  const auto keys = keys_of(x);
  if (!keys || !data_directory_locked(x.config.of<node_config>().data_dir))
    return false;
  auto client = connection{reach::one_node, *keys};
  if (client.connect(to_string(local_link_of(x.config)), setup_answer_deadline))
    return false;
  const auto all = client.ask(cluster::v1::MembersQuery{}, setup_answer_deadline);
  return all && std::ranges::none_of(all->members(), [](const auto& row) {
           return !row.self() && row.state() == "alive";
         });
}

} // namespace

expected<std::vector<std::string>> known_seeds_of(const machine& x) {
  auto result = router::read_seed_folder(x.config.of<router::join_config>().seeds_dir);
  if (result)
    for (const auto& each : seeds_of(x.config))
      if (std::ranges::count(*result, to_string(each)) == 0)
        result->push_back(to_string(each));
  return result;
}

error add_seed(const machine& x, const actors::address& member) {
  auto seeds = known_seeds_of(x);
  if (!seeds)
    return seeds.error();
  const auto address = to_string(member);
  if (
    seeds->empty() || std::ranges::count(*seeds, address) > 0
    || member == x.config.of<cluster::link_config>().advertise)
    return {};
  if (runs_alone(x))
    return must_stop_first(
      x, "the node runs, and learns of " + address + " only when it starts");
  // Not in cluster.join: the node keeps this file up to date, and 'init' refuses that setting.
  seeds->insert(seeds->begin(), address);
  seeds->resize(std::min(seeds->size(), router::kept_seeds_max));
  if (
    auto why = put_file(
      x.config.of<router::join_config>().seeds_dir + "/" + router::seed_file_name,
      router::seed_file_text(*seeds), {.replaces = true, .owner = x.places.unit_user}))
    return why;
  std::cout << "When the node starts, it also looks for its cluster at " << address << "."
            << std::endl;
  return {};
}

} // namespace troupe::apps
