#include "router/actors/jobs/jobs_config.hpp"

namespace troupe::jobs {

using namespace std::chrono_literals;

const std::vector<config_key>& jobs_config::keys() {
  using c = jobs_config;
  constexpr auto key = config_section<c>{"jobs"};
  static const auto result = std::vector{
    key(
      "under_way_max", &c::under_way_max, {1, 100'000},
      "Jobs of one shard that are started or wait for an answer at the same time. Others "
      "start later. Larger is faster if the targets answer slowly, smaller protects them."),
    key(
      "retry_after", &c::retry_after, {10ms, 1h},
      "Pause before the second attempt of a run. It doubles with each further one."),
    key(
      "retry_after_max", &c::retry_after_max, {10ms, 24h},
      "Longest pause between two attempts."),
    key(
      "missed_after", &c::missed_after, {1s, 24h},
      "A run that could not start in this time after its due time was missed. Only jobs with "
      "--missed skip leave it out. Longer than a failover, so that they run then."),
    key(
      "history_max", &c::history_max, {1, 1'000},
      "Finished runs that each job remembers. They are a part of its row, which is written "
      "twice for each run."),
    key(
      "finished_retention", &c::finished_retention, {1s, 365 * 24h},
      "How long a job for a single time can be looked at after its run."),
  };
  return result;
}

} // namespace troupe::jobs
