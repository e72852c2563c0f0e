// The invariants of `shard_jobs` and `running_job`, which `shard_watch` checks in simulations.

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "router/actors/jobs/shard_jobs.hpp"

#include <algorithm>

namespace troupe::jobs {

namespace {

// Fewer than any job may have that allows them.
constexpr auto few_overlapping_runs = std::size_t{10};

/// When the master must look at a job that neither reads nor writes its row; none: never.
std::optional<wall_point> latest_start(const std::string& name, const job& x, bool runs) {
  if (!x.running.empty() && !runs)
    return wall_point::min();
  const auto may_overlap
    = x.spec.overlap == overlap_rule::allow && x.running.size() < few_overlapping_runs;
  if (!x.running.empty() && !may_overlap)
    return std::nullopt;
  if (!x.asked.empty())
    return wall_point::min();
  if (x.next && !x.paused)
    return *x.next + delay_of(name, x.spec);
  return std::nullopt;
}

} // namespace

void running_job::check_invariants(
  const std::function<bool(wall_point due)>& is_unanswered) const {
  const auto job_wakes_to_read_its_row = wake_at() <= fetch_at_;
  TROUPE_ASSERT(job_wakes_to_read_its_row);
  for (const auto& x : what_.running) {
    const auto stored_run_is_under_way = runs_.contains(x.due);
    TROUPE_ASSERT(stored_run_is_under_way);
  }
  for (const auto& [due, x] : runs_) {
    const auto asking_run_awaits_an_answer = x.now != phase::asking || is_unanswered(due);
    TROUPE_ASSERT(asking_run_awaits_an_answer);
    const auto ended_run_will_be_stored = x.now != phase::ended || awaits_row();
    TROUPE_ASSERT(ended_run_will_be_stored);
    const auto pausing_run_will_go_on
      = x.now != phase::pausing
        || (x.again_at != time_point::max() && (wake_at() <= x.again_at || (x.next && awaits_row())));
    TROUPE_ASSERT(pausing_run_will_go_on);
  }
}

void shard_jobs::check_job(
  const std::string& name, const known_job& x, const unanswered& open) const {
  const auto* running = x.running.get();
  const auto is_changing = running != nullptr && running->is_changing();
  const auto changing_job_awaits_an_answer = !is_changing || open.rows.contains(name);
  TROUPE_ASSERT(changing_job_awaits_an_answer);
  const auto wake_at = running != nullptr ? running->wake_at() : time_point::max();
  const auto job_is_woken
    = wake_at == time_point::max() || wakes_.contains({wake_at, name});
  TROUPE_ASSERT(job_is_woken);
  if (running != nullptr)
    running->check_invariants([&](wall_point due) {
      return open.requests.contains({name, due});
    });
  if (orphans_.contains(name) || (running != nullptr && running->awaits_row()))
    return;
  const auto newer_row_is_taken = !x.newer;
  TROUPE_ASSERT(newer_row_is_taken);
  const auto what
    = running != nullptr ? std::optional{running->what()} : decode_job(x.bytes);
  const auto start = what ? latest_start(name, *what, running != nullptr) : std::nullopt;
  const auto job_is_planned
    = !start || (x.start && (*x.start)->first <= *start) || !schedules_(what->spec);
  TROUPE_ASSERT(job_is_planned);
}

void shard_jobs::check_invariants(const unanswered& open, moment at) const {
  for (const auto& name : orphans_) {
    const auto orphan_awaits_an_answer = open.rows.contains(name);
    TROUPE_ASSERT(orphan_awaits_an_answer);
  }
  for (const auto& name : open.rows) {
    const auto* x = find_or_null(jobs_, name);
    const auto is_changing = x != nullptr && x->running && x->running->is_changing();
    const auto answer_has_one_receiver
      = open.rows.count(name) == 1 && is_changing != orphans_.contains(name);
    TROUPE_ASSERT(answer_has_one_receiver);
  }
  auto busy_count = std::size_t{0};
  for (const auto& [name, x] : jobs_) {
    check_job(name, x, open);
    busy_count += x.running && x.running->is_busy() ? 1U : 0U;
  }
  TROUPE_ASSERT(busy_count == busy_);
  const auto left = wait(at);
  const auto shard_wakes_for_retry
    = wakes_.empty() || (left && *left <= wakes_.begin()->first - at.now);
  TROUPE_ASSERT(shard_wakes_for_retry);
  const auto shard_wakes_for_start
    = starts_.empty() || is_held_ || busy_ >= master_.config->under_way_max
      || (left && *left <= std::max(starts_.begin()->first, at.wall) - at.wall);
  TROUPE_ASSERT(shard_wakes_for_start);
}

bool shard_jobs::knows(const std::string& name, std::uint64_t version) const {
  const auto* x = find_or_null(jobs_, name);
  // The answer to a repeated write has no version.
  return x != nullptr
         && (x->version >= version || x->version == 0 || (x->newer && x->newer->version >= version));
}

} // namespace troupe::jobs
