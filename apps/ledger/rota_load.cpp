#include "actors/base/marks.hpp"
#include "actors/parts/rpc.hpp"
#include "apps/ledger/rota.hpp"
#include "router/actors/jobs/job.hpp"
#include "router/actors/jobs/job_text.hpp"
#include "router/actors/jobs/jobs.pb.h"
#include "storage/model/record.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <ledger_rota.pb.h>

namespace troupe::ledger::rota {

namespace {

using namespace std::chrono_literals;

constexpr auto open_jobs_max = 4;
constexpr auto round_period = duration{100ms};
constexpr auto run_interval = duration{1s};

// A run may pause for `jobs.retry_after_max` (60 s), and its message for 30 s.
constexpr auto runs_complete_within = duration{150s};

// An order whose answer is lost may still be stored for so long.
constexpr auto order_doubt_max = duration{25s};

enum class job_kind : std::uint8_t {
  complete, // Each run must count, also one that was missed or had to wait.
  loose,    // Runs may be left out or fail, but the job goes on.
  manual,   // Runs only when the operator asks.
  once,     // Is ordered again and again, often just as its run ends.
};

struct ordered_job {
  std::string name;
  job_kind kind = job_kind::complete;
  jobs::job_spec spec{};
  duration ordered_at{};
  std::deque<std::string> changes{}; // "order", or an action of `ChangeJob`.
  int owed_count = 1;                // Of runs, from `first_due` on.

  std::optional<wall_point> first_due{}; // By the last change. None: it is in doubt.
  std::size_t asked_count = 0;
  std::size_t granted_count = 0;
  bool is_changing = true;
  bool is_in_doubt = false;
  bool is_complete = false;
};

class rota_load final : public lab::workload {
public:
  rota_load(lab::stage& on, records& all, const witness& seen)
      : on_{on}, all_{all}, seen_{seen}, random_{on.random().fork()} {}

  void start() override { round(); }

  void await_progress(std::function<void()> done) override {
    stop();
    done_ = std::move(done);
    limit_ = on_.now() + runs_complete_within;
  }

  void stop() override { is_stopped_ = true; }
  [[nodiscard]] bool idle() const override { return true; }
  void check() override { is_checked_ = true; }
  [[nodiscard]] bool checked() const override { return is_checked_; }
  [[nodiscard]] bool failed() const override { return !all_.violation.empty(); }
  [[nodiscard]] std::vector<std::string> violations() const override {
    return failed() ? std::vector{all_.violation} : std::vector<std::string>{};
  }

  // The rota rests in some runs. The books beside it show whether a run was vacuous.
  [[nodiscard]] std::uint64_t acked_count() const override { return 1; }

private:
  template <class T>
  T one_of(std::initializer_list<T> all) {
    return all.begin()[random_.below(all.size())];
  }

  void round() {
    auto open_count = 0;
    for (auto& x : ordered_) {
      judge(x);
      open_count += x.is_complete ? 0 : 1;
    }
    // With few calls, these jobs would starve the books.
    if (
      !is_stopped_ && all_.has_services && !seen_.has_few_calls
      && open_count < open_jobs_max && random_.chance(0.12))
      change(add_job());
    else if (done_ && open_count == 0)
      std::exchange(done_, {})();
    if (!is_checked_)
      on_.after(round_period, [this] { round(); });
  }

  // -- drawing a job

  ordered_job& add_job() {
    using enum job_kind;
    auto& x = ordered_.emplace_back();
    x.name = fmt::format("rota {}-{}", ordered_.size(), random_.below(1'000));
    x.kind = one_of({complete, complete, loose, manual, once});
    x.ordered_at = on_.now();
    x.owed_count = static_cast<int>(2 + random_.below(3));
    draw_rules(x);
    draw_changes(x);
    auto& record = all_.by_name[x.name];
    record.failure_count = one_of({0, 0, 1, 2, 3});
    record.may_refuse = x.spec.action == jobs::job_action::call;
    if (x.kind == complete) {
      record.accepted_from = on_.wall_time() - 10s;
      record.accepted_until = on_.wall_time() + 25s;
    }
    return x;
  }

  void draw_rules(ordered_job& x) {
    using jobs::missed_runs;
    using jobs::overlap_rule;
    auto duty = v1::Duty{};
    duty.set_job(x.name);
    auto& spec = x.spec;
    spec.service = "troupe.ledger.v1.Shift";
    spec.method = "Work";
    spec.content = duty.SerializeAsString();
    spec.is_protobuf = true;
    spec.timeout = one_of({300ms, 2'000ms});
    spec.retries = 1'000;
    spec.spread = one_of({0ms, 700ms});
    spec.overlap = one_of({overlap_rule::queue, overlap_rule::allow});
    if (x.kind == job_kind::complete) {
      spec.missed = missed_runs::fire_now;
      return;
    }
    if (random_.chance(0.3))
      spec.action = jobs::job_action::message;
    if (x.kind != job_kind::loose)
      return;
    spec.overlap = overlap_rule::skip;
    spec.missed = one_of({missed_runs::coalesce, missed_runs::skip});
    spec.on_crash = one_of({jobs::crash_rule::repeat, jobs::crash_rule::skip});
    spec.retries = one_of({0U, 1U, 3U});
    spec.retention = one_of({500ms, 120'000ms});
  }

  void draw_changes(ordered_job& x) {
    auto& all = x.changes;
    all.emplace_back("order");
    if (x.kind == job_kind::manual && random_.chance(0.3))
      all.emplace_back("pause");
    for (auto count = random_.below(4); count > 0; --count)
      if (x.kind == job_kind::manual)
        all.emplace_back("run");
      else if (random_.chance(0.3))
        all.insert(all.end(), {"remove", "order"});
      else if (
        x.kind == job_kind::once || (x.kind == job_kind::loose && random_.chance(0.5)))
        all.emplace_back("order");
      else
        all.insert(all.end(), {"pause", "resume"});
  }

  // -- the operator

  using row_receiver = std::function<void(const expected<jobs::v1::JobRow>&)>;

  template <class Query>
  void ask(const Query& x, const std::string& action, row_receiver done) {
    const auto what = fmt::format("{} {}", action, x.name());
    on_.note("operator", what);
    on_.administer(
      parts::method_of(Query::descriptor()), x.SerializeAsString(),
      [this, what, done = std::move(done)](const expected<std::string>& body) {
        auto reply = typename Query::Reply{};
        if (body && !reply.ParseFromString(*body))
          all_.violation = "jobs: a reply has another type: " + what;
        on_.note(
          "answer", what + ": " + (body ? reply.job().next() : render(body.error())));
        if (body)
          done(reply.job());
        else
          done(body.error());
      });
  }

  void act(const ordered_job& x, const std::string& action, row_receiver done) {
    if (action != "order") {
      auto query = jobs::v1::ChangeJob{};
      query.set_name(x.name);
      query.set_action(action);
      return ask(query, action, std::move(done));
    }
    auto query = jobs::v1::OrderJob{};
    query.set_name(x.name);
    query.set_order(jobs::encode(jobs::job{.spec = x.spec}));
    query.set_replace(true);
    if (x.kind == job_kind::once)
      query.set_time(fmt::format("in {} ms", 1 + random_.below(500)));
    else
      query.set_time(
        x.kind == job_kind::manual ? "every 2592000000 ms" : "every 1000 ms");
    ask(query, action, std::move(done));
  }

  void change(ordered_job& x) {
    const auto action = x.changes.front();
    x.changes.pop_front();
    if (x.kind == job_kind::loose && action == "order" && random_.chance(0.3)) {
      x.spec.action = one_of({jobs::job_action::call, jobs::job_action::message});
      all_.by_name.at(x.name).may_refuse = false;
    }
    x.asked_count += action == "run" ? 1U : 0U;
    act(x, action, [this, &x, action](const expected<jobs::v1::JobRow>& row) {
      x.first_due = row ? next_due(x, *row) : std::nullopt;
      x.granted_count += row && action == "run" ? 1U : 0U;
      // It may still take effect, also after the next change.
      x.is_in_doubt = x.is_in_doubt || (!row && action != "run");
      x.is_changing = !x.changes.empty() && !x.is_in_doubt;
      if (x.is_changing)
        on_.after(
          random_.chance(0.4) ? duration{}
                              : random_.between(duration{}, duration{1'500ms}),
          [this, &x] { change(x); });
    });
  }

  std::optional<wall_point> next_due(const ordered_job& x, const jobs::v1::JobRow& row) {
    auto start = jobs::job_spec{};
    if (!row.has_next())
      return std::nullopt;
    if (jobs::read_time(row.next(), {}, zones_, start))
      all_.violation = fmt::format("jobs: {} is due at '{}'", x.name, row.next());
    return start.at - jobs::delay_of(x.name, x.spec);
  }

  void remove_job(const ordered_job& x) {
    act(x, "remove", [this, &x](const expected<jobs::v1::JobRow>& row) {
      const auto may_come = x.is_in_doubt && on_.now() < x.ordered_at + order_doubt_max;
      if (!is_checked_ && (may_come || (!row && row.error() != ec::not_found)))
        on_.after(2s, [this, &x] { remove_job(x); });
    });
  }

  // -- the checks

  void judge(ordered_job& x) {
    const auto& record = all_.by_name.at(x.name);
    if (x.kind == job_kind::manual && record.counted.size() > x.asked_count)
      all_.violation
        = fmt::format("jobs: {} has run more often than it was asked", x.name);
    if (x.is_complete)
      return;
    const auto lack = x.is_changing ? std::string{"awaits a change"} : lack_of(x, record);
    x.is_complete = lack.empty();
    if (x.is_complete && is_judged(x))
      mark<"jobs: a job of the rota has all runs that it owes">();
    if (x.is_complete)
      remove_job(x);
    else if (on_.now() > limit_)
      all_.violation
        = fmt::format("jobs: {} {} after the faults have ended", x.name, lack);
  }

  // After a jump of a clock, a call may be too old to be repeated.
  [[nodiscard]] bool is_judged(const ordered_job& x) const {
    return !x.is_in_doubt && !seen_.has_had_wrong_clock();
  }

  /// Returns an empty text if all runs that are owed have counted.
  [[nodiscard]] std::string
  lack_of(const ordered_job& x, const job_record& record) const {
    const auto& counted = record.counted;
    if (!is_judged(x))
      return {};
    if (x.kind == job_kind::manual)
      return counted.size() >= x.granted_count ? "" : "lacks a run that was asked for";
    if (!x.first_due)
      return "is not due";
    if (x.kind == job_kind::once)
      return counted.contains(*x.first_due) ? "" : "has not run";
    const auto end = *x.first_due + x.owed_count * run_interval;
    if (x.kind == job_kind::loose)
      return counted.lower_bound(end) != counted.end() ? "" : "does not go on";
    // A master whose clock is a little slow begins the interval anew, but leaves no gap.
    for (auto due = *x.first_due; due < std::min(end, record.accepted_until);
         due += run_interval)
      if (counted.upper_bound(due - run_interval) == counted.upper_bound(due))
        return fmt::format("lacks its run at {}", storage::to_wall_ms(due));
    return {};
  }

  lab::stage& on_;
  records& all_;
  const witness& seen_;
  random_source random_;
  jobs::time_zones zones_;
  std::deque<ordered_job> ordered_;
  std::function<void()> done_;
  duration limit_ = duration::max();
  bool is_stopped_ = false;
  bool is_checked_ = false;
};

} // namespace

std::unique_ptr<lab::workload>
make_load(lab::stage& on, records& all, const witness& seen) {
  return std::make_unique<rota_load>(on, all, seen);
}

} // namespace troupe::ledger::rota
