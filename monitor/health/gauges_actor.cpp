#include "monitor/health/gauges_actor.hpp"

#include "monitor/health/cluster_gauges.hpp"
#include "monitor/health/posix_figures.hpp"
#include "monitor/health/tls_expiry.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <utility>
#include <variant>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

// Shorter than the usual time between two scrapes.
constexpr auto measure_interval = duration{std::chrono::seconds{5}};

// The files of an idle shard still change, when its store flushes and merges.
constexpr auto idle_measure_interval = duration{std::chrono::minutes{1}};

/// Asking the replicas wakes several threads. So it looks at their metrics first.
class replica_meter {
public:
  replica_meter(std::string data_folder, parts::locator& locator)
      : data_folder_{std::move(data_folder)}, locator_{&locator} {}

  [[nodiscard]] bool is_due(const metrics_snapshot& metrics, time_point now) {
    auto signs = std::vector<double>{};
    for (const auto& family : metrics)
      if (family.name == "troupe_storage_end_lsn" || family.name == "troupe_storage_role")
        for (const auto& x : family.samples)
          signs.push_back(std::get<double>(x.value));
    return std::exchange(signs_, signs) != signs || now >= due_at_;
  }

  void measure(const storage::node_replicas& x, time_point now, cluster_gauges& out) {
    auto sizes = std::map<shard_id, std::uint64_t>{};
    auto lags = false;
    for (const auto& each : x.replicas) {
      sizes[each.shard] = database_bytes(fmt::format(
        "{}/{}/shard-{}-{}", data_folder_, storage::shards_directory, each.shard.value(),
        each.replica.value()));
      for (const auto& peer : each.peers)
        lags = lags || peer.durable < each.end;
    }
    due_at_ = lags ? now : now + idle_measure_interval;
    out.replicas(x.replicas);
    out.shard_bytes(sizes);
    locator_->put(storage::shard_sizes{std::move(sizes)});
  }

private:
  std::string data_folder_;
  parts::locator* locator_;
  std::vector<double> signs_;
  time_point due_at_{};
};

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
  const auto meter
    = std::make_shared<replica_meter>(environment.data_folder, *environment.locator);
  const auto measure = [=](caf::tick_atom) {
    clock->after(self, measure_interval, caf::tick_atom_v);
    measure_certificates(environment.certificates, *gauges);
    if (!meter->is_due(environment.context->metrics->snapshot(), clock->now()))
      return;
    self->request(environment.shards, measure_interval, storage::atom::list_shards_v)
      .then(
        [=](const storage::node_replicas& x) {
          meter->measure(x, clock->now(), *gauges);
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
