#include "router/redis/port/info_feature_io.hpp"

#include "actors/base/random.hpp"
#include "router/redis/port/info.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe::router::redis {

namespace {

/// Resident memory of the process; 0 if the system does not tell.
std::uint64_t resident_memory_bytes() {
  auto file = std::ifstream{"/proc/self/statm"};
  auto total = std::uint64_t{0};
  auto resident = std::uint64_t{0};
  file >> total >> resident;
  return file ? resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)) : 0;
}

duration processor_time(const ::timeval& x) {
  return std::chrono::seconds{x.tv_sec} + std::chrono::microseconds{x.tv_usec};
}

std::optional<shown_endpoint> shown_master_of(const resp_shared& port) {
  const auto node = port.environment.locator->read();
  const auto cluster
    = cluster_view{node->map, node->self, port.settings.port.slave_port_offset};
  const auto* self = cluster.find(node->self);
  const auto* master
    = self != nullptr && self->master ? cluster.find(*self->master) : nullptr;
  if (master == nullptr)
    return std::nullopt;
  return shown_endpoint{master->resp.host, master->plain_port};
}

} // namespace

info_feature::info_feature(const resp_shared& shared, keyspace_source* databases)
    : shared_{shared}, databases_{databases} {
  // The id is public, so it must not show the numbers that others draw from this seed.
  auto random = random_source{~shared.environment.seed};
  while (run_id_.size() < 40)
    run_id_ += fmt::format("{:02x}", random.below(256));
}

info_feature::port_totals info_feature::totals() const {
  const auto& x = shared_.metrics;
  return {
    x.accepted.value(), x.refused.value(), x.commands.value(), x.received_bytes.value(),
    x.sent_bytes.value()};
}

void info_feature::collect(port_info& info, info_statistics& statistics) {
  const auto& clock = *shared_.environment.clock;
  const auto now = clock.now();
  info.version = shared_.environment.version;
  info.process_id = static_cast<std::uint64_t>(::getpid());
  info.port = shared_.port;
  info.uptime = now - shared_.started;
  info.connection_count = shared_.client_count;
  info.connection_count_max = shared_.settings.port.clients_max;
  statistics.run_id = run_id_;
  statistics.master = shown_master_of(shared_);
  statistics.wall_ms
    = static_cast<std::uint64_t>(to_milliseconds(clock.wall_time().time_since_epoch()));
  statistics.blocked_count
    = static_cast<std::uint64_t>(std::max(0.0, shared_.metrics.blocked.value()));
  statistics.commands = shared_.metrics.by_command->totals();
  if (auto usage = ::rusage{}; ::getrusage(RUSAGE_SELF, &usage) == 0) {
    statistics.user_time = processor_time(usage.ru_utime);
    statistics.system_time = processor_time(usage.ru_stime);
    statistics.memory_peak_bytes = static_cast<std::uint64_t>(usage.ru_maxrss) * 1024;
  }
  const auto lock = std::scoped_lock{mutex_};
  const auto all = totals();
  info.connections_total = all.accepted - at_reset_.accepted;
  info.commands_total = all.commands - at_reset_.commands;
  statistics.refused_total = all.refused - at_reset_.refused;
  statistics.received_bytes = all.received_bytes - at_reset_.received_bytes;
  statistics.sent_bytes = all.sent_bytes - at_reset_.sent_bytes;
  // Reading /proc is slow, and many clients send INFO when they connect.
  if (!sampled_ || now - *sampled_ >= std::chrono::seconds{1}) {
    const auto span = to_seconds(now - sampled_.value_or(shared_.started));
    commands_per_second_ = static_cast<std::uint64_t>(
      static_cast<double>(all.commands - sampled_commands_) / std::max(span, 1.0));
    sampled_ = now;
    sampled_commands_ = all.commands;
    memory_bytes_ = resident_memory_bytes();
  }
  statistics.commands_per_second = commands_per_second_;
  info.memory_bytes = memory_bytes_;
}

void info_feature::reset() {
  shared_.metrics.by_command->reset();
  const auto lock = std::scoped_lock{mutex_};
  at_reset_ = totals();
}

void info_feature::run(port_task task, task_done done) {
  if (task.spec->id == command_id::config_resetstat) {
    if (!actors::permits(task.client.who.rights, actors::right::write, "*"))
      return done(error_reply(
        "NOPERM this user has no permissions to run the 'config|resetstat' command"));
    reset();
    const auto confirm = [done] { done(simple_reply("OK")); };
    return databases_ != nullptr ? databases_->reset_counts(task.client, confirm)
                                 : confirm();
  }
  auto info = port_info{};
  auto statistics = info_statistics{};
  collect(info, statistics);
  const auto sections_of = [](const port_task& x) {
    return std::vector<std::string_view>{x.words.begin() + 1, x.words.end()};
  };
  const auto needs_databases
    = databases_ != nullptr
      && (task.spec->id != command_id::info || info_needs_databases(sections_of(task)));
  const auto client = task.client;
  // The port may have closed when the report arrives, so this function uses nothing of it.
  auto answer = [sections_of, task = std::move(task), info = std::move(info),
                 statistics = std::move(statistics),
                 done = std::move(done)](keyspace_report databases) mutable {
    statistics.databases = std::move(databases);
    done(
      task.spec->id == command_id::info
        ? info_reply(sections_of(task), info, task.client, statistics)
        : memory_stats_reply(info, task.client, statistics));
  };
  if (needs_databases)
    databases_->report(client, std::move(answer));
  else
    answer({});
}

} // namespace troupe::router::redis
