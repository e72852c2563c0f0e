/// Runs a job while writes, requests and masters fail at random, and counts what the
/// target has executed. The clocks of the masters differ by minutes.
#include "actors/base/random.hpp"
#include "router/actors/jobs/shard_jobs.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::jobs;
using namespace std::chrono_literals;

namespace {

constexpr auto job_name = "beat";
constexpr auto midnight
  = wall_point{std::chrono::sys_days{std::chrono::year{2024} / 1 / 1}.time_since_epoch()};

job each_minute(crash_rule on_crash) {
  auto result = job{};
  result.spec.cron = "* * * * *";
  result.spec.missed = missed_runs::fire_now;
  result.spec.service = "test.Counter";
  result.spec.method = "Add";
  result.spec.retries = 1'000;
  result.spec.retention = 1h;
  result.spec.overlap = overlap_rule::queue; // An attempt may take longer than a minute.
  result.spec.on_crash = on_crash;
  result.next = midnight;
  return result;
}

/// A shard with one job, its masters, and a target that remembers ids.
class job_world {
public:
  job_world(std::uint64_t seed, crash_rule on_crash)
      : random_{seed}, row_{job_name, encode(each_minute(on_crash)), 1} {
    elect();
  }

  void run(duration length, bool with_faults) {
    with_faults_ = with_faults;
    for (const auto end = now_ + length; now_ < end;) {
      if (with_faults && random_.chance(0.01))
        elect();
      else if (pending_.empty() || random_.chance(0.2))
        pass_time();
      else
        perform_next();
    }
  }

  /// The clock of the last master is right.
  void end_faults() {
    with_faults_ = false;
    elect();
  }

  [[nodiscard]] wall_point wall() const {
    return midnight + (now_ - time_point{}) + offset_;
  }
  [[nodiscard]] const std::map<wall_point, int>& executed() const { return executed_; }

private:
  bool fails(double probability) { return with_faults_ && random_.chance(probability); }

  void pass_time() {
    now_ += random_.between(duration{1s}, duration{10s});
    take(jobs_->tick(at()));
  }

  void perform_next() {
    const auto which = static_cast<std::ptrdiff_t>(random_.below(pending_.size()));
    const auto what = std::move(pending_[static_cast<std::size_t>(which)]);
    pending_.erase(pending_.begin() + which);
    what();
  }

  /// What the old master has sent may still arrive, but it gets no answers.
  void elect() {
    ++master_;
    offset_
      = with_faults_ ? random_.between(duration{-5min}, duration{5min}) : duration{};
    changes_.clear();
    jobs_.emplace(mastership{&config_, master_, duration{2s}}, [this](const job_spec& x) {
      return schedule_of(x, zones_);
    });
    take(jobs_->read({row_}, at()));
  }

  [[nodiscard]] moment at() const { return {now_, wall()}; }

  void take(const shard_jobs::output& out) {
    CHECK(out.errors.empty());
    for (const auto& x : out.writes)
      pending_.emplace_back([this, x, by = master_] { write(x, by); });
    for (const auto& x : out.requests)
      pending_.emplace_back([this, x, by = master_] { execute(x, by); });
    for (std::size_t i = 0; i < out.fetches.size(); ++i)
      pending_.emplace_back([this, by = master_] {
        if (by == master_)
          take(
            fails(0.1) ? jobs_->fetch_failed(job_name, at())
                       : jobs_->fetched(job_name, row_, at()));
      });
  }

  void write(const shard_jobs::write& x, std::uint64_t by) {
    const auto is_lost = fails(0.05);
    const auto is_done = !is_lost && x.version == row_.version;
    if (is_done) {
      row_ = {job_name, x.bytes, row_.version + 1};
      changes_.push_back(row_);
      pending_.emplace_back([this, epoch = master_] {
        if (epoch != master_)
          return;
        auto next = std::move(changes_.front());
        changes_.pop_front();
        take(jobs_->changed({std::move(next)}, at()));
      });
    }
    if (by != master_)
      return;
    if (is_lost || fails(0.05))
      take(jobs_->write_failed(job_name, at()));
    else
      take(
        is_done ? jobs_->written(job_name, row_.version, at())
                : jobs_->refused(job_name, at()));
  }

  void execute(const shard_jobs::request& x, std::uint64_t by) {
    const auto is_refused = fails(0.05);
    const auto is_lost = fails(0.05);
    auto is_done = true;
    if (!is_refused && !is_lost) {
      const auto [known, is_new]
        = answers_.emplace(run_id(x.name, x.run.due, x.run.attempt), !fails(0.1));
      is_done = known->second;
      if (is_new && is_done)
        ++executed_[x.run.due];
    }
    if (by != master_)
      return;
    const auto result = is_refused               ? request_result::not_executed
                        : is_lost || fails(0.05) ? request_result::unknown
                        : is_done                ? request_result::done
                                                 : request_result::failed;
    take(jobs_->answered(job_name, x.run, result, "it fails", at()));
  }

  random_source random_;
  jobs_config config_;
  time_zones zones_;
  time_point now_{1h};
  duration offset_{};
  bool with_faults_ = true;
  job_row row_;
  std::uint64_t master_ = 0;
  std::optional<shard_jobs> jobs_;
  std::deque<job_row> changes_; // That the master has not heard of.
  std::deque<std::function<void()>> pending_;
  std::map<std::string, bool> answers_; // Of the target, by the id of the request.
  std::map<wall_point, int> executed_;
};

} // namespace

TEST_CASE("jobs: each minute takes effect once, whatever fails") {
  for (auto seed = 1U; seed <= 30; ++seed) {
    CAPTURE(seed);
    auto world = job_world{seed, crash_rule::repeat};
    world.run(1h, true);
    world.end_faults();
    world.run(30min, false);
    auto due = midnight;
    for (const auto& [when, times] : world.executed()) {
      CHECK(when == due);
      CHECK(times == 1);
      due += 1min;
    }
    CHECK(due > world.wall() - 1min);
  }
}

TEST_CASE("jobs: runs that must not be repeated take effect once or never") {
  auto missing = 0;
  for (auto seed = 1U; seed <= 10; ++seed) {
    CAPTURE(seed);
    auto world = job_world{seed, crash_rule::skip};
    world.run(1h, true);
    world.end_faults();
    world.run(30min, false);
    for (const auto& [when, times] : world.executed())
      CHECK(times == 1);
    missing += static_cast<int>((world.wall() - midnight) / 1min)
               - static_cast<int>(world.executed().size());
  }
  CHECK(missing > 0); // Else nothing was tested.
}
