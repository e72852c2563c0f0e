/// All jobs of one shard, in the order of their due times. `running_job` runs them.
///
/// The shard's master owns one instance, which gets the jobs that earlier masters have stored, and
/// then each change. Jobs that are not due cost the memory of their row, and no time.
///
/// Does no I/O: the caller performs the output. Not thread-safe.
/// Cost: an event O(log jobs), and O(jobs) if the wall clock was put back.
#pragma once

#include "router/jobs/running_job.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::jobs {

class shard_jobs {
public:
  struct write {
    std::string name;
    std::uint64_t version = 0; ///< The row must have it.
    std::string bytes;
    std::optional<wall_point> expires{};
    std::vector<job_run> messages{}; ///< To be stored in the same write.
    const job_spec* spec = nullptr;  ///< Valid until the next event.
  };

  struct request {
    std::string name;
    job_run run;
    const job_spec* spec = nullptr; ///< Valid until the next event.
  };

  struct finished_run {
    std::string name;
    job_run run;
    duration late;        ///< How late the run began.
    bool is_news = false; ///< See `running_job::finished_run`.
  };

  /// What the caller must do. Report a write with `written`, `refused` or `write_failed`, a fetch
  /// with `fetched` or `fetch_failed`, and a request with `answered`.
  struct output {
    std::vector<shard_jobs::write> writes;
    std::vector<std::string> fetches;
    std::vector<request> requests;
    std::vector<finished_run> finished;                ///< Tell people.
    std::vector<std::pair<std::string, error>> errors; ///< Jobs that cannot run.
  };

  /// Fails if this node cannot know when a job is due.
  using scheduler = std::function<expected<schedule>(const job_spec&)>;

  shard_jobs(const mastership& master, scheduler schedules)
      : master_{master}, schedules_{std::move(schedules)} {}

  /// Jobs that were read from the shard.
  [[nodiscard]] output read(std::vector<job_row> all, moment at);
  /// Takes changed rows. Pass all changes since this node became master, in order, even our own.
  [[nodiscard]] output changed(std::vector<job_row> all, moment at);

  /// Forgets the jobs whose slots have moved to another shard. Its master takes their runs over.
  void keep_only(const std::function<bool(const std::string& name)>& is_here);

  [[nodiscard]] output written(const std::string& name, std::uint64_t version, moment at);
  [[nodiscard]] output refused(const std::string& name, moment at);
  [[nodiscard]] output write_failed(const std::string& name, moment at);
  /// None: the job does not exist any more.
  [[nodiscard]] output
  fetched(const std::string& name, std::optional<job_row> x, moment at);
  [[nodiscard]] output fetch_failed(const std::string& name, moment at);
  [[nodiscard]] output answered(
    const std::string& name, const job_run& to, request_result what, std::string text,
    moment at);

  /// Held jobs stay due, and do not start. Ask `wait` again afterwards.
  void hold(bool is_held) { is_held_ = is_held; }

  /// Call it when `wait` has passed.
  [[nodiscard]] output tick(moment at);

  /// How long nothing happens by itself; none if there is nothing to wait for.
  [[nodiscard]] std::optional<duration> wait(moment at) const;

  /// Returns the jobs whose name contains `part`, in the order of their names.
  [[nodiscard]] std::vector<std::pair<std::string, job>>
  list(const std::string& part, std::size_t count_max) const;
  [[nodiscard]] std::size_t size() const { return jobs_.size(); }

  /// The jobs whose last run was not successful, with the reason. Excludes paused jobs.
  [[nodiscard]] const std::map<std::string, std::string>& failing() const {
    return failing_;
  }

private:
  // Equal times in the order in which they came.
  using start_times = std::multimap<wall_point, const std::string*>;

  struct known_job {
    std::string bytes;
    std::uint64_t version = 0;
    std::unique_ptr<running_job> running{}; // Null while nothing happens.
    bool is_busy = false;
    time_point wake_at = time_point::max();
    std::optional<start_times::iterator> start{};
  };
  using jobs = std::map<std::string, known_job>;

  void take(jobs::iterator to, job_row x, moment at, output& out);
  void run(jobs::iterator x, moment at, output& out);
  [[nodiscard]] std::optional<schedule>
  schedule_for(const std::string& name, const job& x, output& out) const;
  [[nodiscard]] bool is_ahead_at(const job& x, moment at) const;
  void follow_clock(moment at);
  void start_due(moment at, output& out);
  void perform(jobs::iterator x, running_job::output from, moment at, output& out);
  [[nodiscard]] write write_of(
    const std::string& name, const running_job& x, running_job::write what,
    moment at) const;
  void plan(jobs::iterator x, std::optional<wall_point> start);
  void note(jobs::iterator x, bool is_busy, time_point wake_at);
  void judge(const std::string& name, const job& x);
  void forget(jobs::iterator x);
  [[nodiscard]] output tell(
    const std::string& name, moment at,
    const std::function<running_job::output(running_job&)>& event);

  mastership master_;
  scheduler schedules_;
  jobs jobs_;
  start_times starts_;
  std::set<std::pair<time_point, std::string>> wakes_; // Timers of jobs that run.
  std::size_t busy_ = 0;
  bool is_held_ = false;
  // The largest wall time minus monotonic time since all jobs were checked.
  std::optional<duration> skew_max_;
  std::map<std::string, std::string> failing_;
};

} // namespace troupe::jobs
