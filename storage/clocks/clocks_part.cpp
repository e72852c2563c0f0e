#include "actors/base/config_key.hpp"
#include "actors/remote/codec_wire.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/link/parts.hpp"
#include "cluster/membership/seed_store_actor.hpp"
#include "storage/clocks/clocks.pb.h"
#include "storage/clocks/comparison_actor.hpp"
#include "storage/shards/parts.hpp"

#include <chrono>
#include <cstdint>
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

// The year 2200. Differences of times from 1970 to then do not overflow.
constexpr auto wall_ns_max = std::int64_t{7'258'118'400} * 1'000'000'000;

void to_wire(const clock_query& x, v1::ClockQuestion& out) {
  out.set_round(x.round);
  out.set_has_jumped(x.has_jumped);
}

bool from_wire(const v1::ClockQuestion& in, clock_query& out) {
  out = {in.round(), in.has_jumped()};
  return true;
}

void to_wire(const clock_answer& x, v1::ClockAnswer& out) {
  out.set_round(x.round);
  out.set_system_ns(x.system.time_since_epoch().count());
  out.set_used_ns(x.used.time_since_epoch().count());
  out.set_confirmed(x.confirmed);
}

bool from_wire(const v1::ClockAnswer& in, clock_answer& out) {
  const auto is_time = [](std::int64_t x) { return x >= 0 && x <= wall_ns_max; };
  out = {
    in.round(), wall_point{duration{in.system_ns()}}, wall_point{duration{in.used_ns()}},
    in.confirmed()};
  return is_time(in.system_ns()) && is_time(in.used_ns());
}

} // namespace

void register_codecs(actors::message_codecs& codecs) {
  add_codec<clock_query, v1::ClockQuestion>(
    codecs, actors::lane::control, to_wire, from_wire);
  add_codec<clock_answer, v1::ClockAnswer>(
    codecs, actors::lane::control, to_wire, from_wire);
}

} // namespace troupe::clocks

troupe::parts::part troupe::storage::clocks_part() {
  return {
    .name = "clocks",
    .stage = parts::part_stage::member,
    .needs = {"membership"},
    .config = {schema_of<clocks::clocks_config>()},
    .register_codecs = clocks::register_codecs,
    .children = clocks::clocks_children,
  };
}
