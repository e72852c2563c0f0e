#include "actors/base/config_key.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/membership/parts.hpp"
#include "cluster/membership/seed_store_actor.hpp"
#include "storage/clocks/comparison_actor.hpp"
#include "storage/shards/parts.hpp"

#include <chrono>
#include <utility>
#include <vector>

namespace troupe::clocks {

namespace {

// The section [clocks] of the settings.

struct clocks_config {
  std::chrono::milliseconds offset_max{5'000};
  std::chrono::milliseconds compare_interval{10'000};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

const std::vector<config_key>& clocks_config::keys() {
  using namespace std::chrono_literals;
  using c = clocks_config;
  constexpr auto key = config_section<c>{"clocks"};
  static const auto result = std::vector{
    key(
      "offset_max", &c::offset_max, {1s, 8760h},
      "A node whose wall clock differs from that of the majority by more than this raises "
      "an alert, and leaves its masterships to others. Keys can expire and jobs can start "
      "this much too early. Smaller needs clocks that are synchronised better. Set the "
      "same value on all nodes."),
    key(
      "compare_interval", &c::compare_interval, {1s, 1h},
      "Time between two comparisons of the wall clock with those of four other nodes. "
      "Shorter finds a clock that drifts sooner. A clock that jumps is compared within a "
      "second, whatever this says.")};
  return result;
}

bool expects_peers(const parts::locator& values) {
  return !values.get<cluster::seed_list>().addresses.empty()
         || values.get<cluster::charter>().founders.size() > 1
         || !cluster::read_seeds(*values.get<disk*>()).empty();
}

std::vector<actors::child_spec> clocks_children(parts::environment& in) {
  const auto spawn = [&in] {
    const auto& config = in.config_of<clocks_config>();
    auto environment = comparison_environment{
      .context = &in.context,
      .clock = in.get<guarded_clock*>(),
      .self = in.get<cluster::member>().node,
      .links = in.get<cluster::links_actor>(),
      .membership = in.get<cluster::membership_actor>(),
      .alerts = parts::alerts_of(*in.locator),
      .replicas = storage::reluctance_of(*in.locator),
      .settings
      = {config.offset_max, config.compare_interval, expects_peers(*in.locator)}};
    // The replicas may run before the actor does.
    if (environment.settings.expects_peers)
      environment.clock->use(
        environment.clock->read_system().skew(), actors::wall_trust::comparing);
    return in.engine->spawn(make_comparison, std::move(environment));
  };
  return {in.child("clocks", spawn, comparison_name)};
}

} // namespace

parts::part clocks_part() {
  return {
    .name = "clocks",
    .stage = parts::part_stage::member,
    .needs = {"membership"},
    .config = {schema_of<clocks_config>()},
    .register_codecs = register_codecs,
    .children = clocks_children,
  };
}

} // namespace troupe::clocks
