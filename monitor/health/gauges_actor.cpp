#include "monitor/health/gauges_actor.hpp"

#include "monitor/health/cluster_gauges.hpp"
#include "monitor/health/posix_figures.hpp"
#include "monitor/health/tls_expiry.hpp"

#include <chrono>
#include <map>
#include <memory>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

// Shorter than the usual time between two scrapes.
constexpr auto measure_interval = duration{std::chrono::seconds{5}};

void measure_replicas(
  const storage::node_replicas& x, const std::string& data_folder, cluster_gauges& out) {
  auto sizes = std::map<shard_id, std::uint64_t>{};
  for (const auto& each : x.replicas)
    sizes[each.shard] = database_bytes(fmt::format(
      "{}/{}/shard-{}-{}", data_folder, storage::shards_directory, each.shard.value(),
      each.replica.value()));
  out.replicas(x.replicas);
  out.shard_bytes(sizes);
}

void measure_certificates(const std::vector<std::string>& files, cluster_gauges& out) {
  auto ends = std::map<std::string, std::int64_t>{};
  for (const auto& file : files)
    if (const auto since_1970 = certificate_left(file, 0))
      ends[file] = since_1970->count();
  out.certificates(ends);
}

} // namespace

gauges_actor::behavior_type
make_gauges(gauges_actor::pointer self, const gauges_environment& environment) {
  actors::install_defaults(self, environment.context);
  const auto gauges = std::make_shared<cluster_gauges>(*environment.context->metrics);
  auto* clock = environment.context->clock;
  clock->after(self, measure_interval / 5, caf::tick_atom_v);
  const auto measure = [=](caf::tick_atom) {
    clock->after(self, measure_interval, caf::tick_atom_v);
    measure_certificates(environment.certificates, *gauges);
    self->request(environment.shards, measure_interval, storage::atom::list_shards_v)
      .then(
        [gauges, folder = environment.data_folder](const storage::node_replicas& x) {
          measure_replicas(x, folder, *gauges);
        },
        [gauges](const error&) {
          gauges->replicas({});
        }); // No lag is better than an old one.
  };
  return {
    [gauges](const cluster::member_news& x) { gauges->member(x); },
    [gauges](const router::data_changed& x) {
      if (x.now && x.now->map)
        gauges->shards(*x.now->map);
    },
    measure,
  };
}

} // namespace troupe::monitor
