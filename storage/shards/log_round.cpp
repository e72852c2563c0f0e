#include "storage/shards/log_round.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::storage {

namespace {

// To copy and check more would keep a loop from its sockets for over 100 microseconds.
constexpr auto quick_round_bytes_max = std::size_t{1} << 20;

error serve_reads(log_task& x) {
  for (const auto& asked : x.job.reads) {
    auto records = x.log->files->read(asked.first, asked.bytes_max);
    if (records)
      x.was_read.push_back({asked, std::move(*records)});
    else if (records.error() == ec::not_found)
      x.was_read.push_back({asked, {}});
    else
      return std::move(records.error());
  }
  return {};
}

error perform_task(log_task& x, wall_point now) {
  auto& log = *x.log;
  const auto& job = x.job;
  if (!x.is_repeated)
    log.cut = job.cut;
  if (job.save)
    log.files->save(*job.save);
  if (job.show_behind)
    if (auto why = log.files->save_diverged(*job.show_behind, now))
      return why;
  if (job.truncate_after) {
    if (auto why = log.files->truncate_after(*job.truncate_after, now))
      return why;
    log.changed = true;
  }
  if (!job.append.empty()) {
    log.files->append(job.append);
    log.changed = true;
  }
  if (job.install) {
    const auto& [what, store] = *job.install;
    if (auto why = log.files->install(store, what.at, what.common, now))
      return why;
    log.changed = false; // The replica has given up what it wrote before.
  }
  if (auto why = serve_reads(x))
    return why;
  if (job.release)
    log.files->release(*job.release);
  if (job.release_if_full)
    log.files->release_if_full(*job.release_if_full);
  return {};
}

} // namespace

bool log_round::may_lose_records() const {
  return std::ranges::any_of(tasks, [](const log_task& x) {
    return x.job.truncate_after || x.job.show_behind || x.job.install;
  });
}

bool log_round::is_quick(const node_log& log) const {
  auto bytes = std::size_t{0};
  for (const auto& x : tasks) {
    if (!x.job.reads.empty())
      return false;
    for (const auto& each : x.job.append)
      bytes += bytes_of(*each);
  }
  return bytes <= quick_round_bytes_max && !may_lose_records() && !log.is_cleaning();
}

error log_round::change(node_log& log, wall_point now) {
  for (auto& x : tasks) {
    auto why = perform_task(x, now);
    if (why == ec::corrupt) // Its old records. The other replicas continue.
      x.damage = std::move(why);
    else if (why)
      return why;
  }
  return log.clean();
}

} // namespace troupe::storage
