#include "apps/kit/workload_run.hpp"

#include "apps/kit/workload_link.hpp"
#include "apps/lab/plan/words.hpp"
#include "apps/lab/plan/workload_group.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;
using lab::seconds_text;

constexpr auto workload_clients_max = 1'000;
constexpr auto workload_time_max = std::chrono::milliseconds{24h};
constexpr auto unmet_shown_max = std::size_t{10};
constexpr auto workload_repeat_after = duration{500ms};

// A healed cluster may still fail some calls, for example while a master changes.
constexpr auto failed_checks_for = duration{30s};

/// Empty if they are in order.
std::string mistake_in(const workload_options& x) {
  if (x.clients < 1 || x.clients > workload_clients_max)
    return fmt::format(
      "its option clients is {}; give 1 to {}", x.clients, workload_clients_max);
  for (const auto& [name, time] :
       {std::pair{"pause", x.pause}, std::pair{"settle_within", x.settle_within},
        std::pair{"finish_within", x.finish_within}})
    if (time < 0ms || time > workload_time_max)
      return fmt::format(
        "its option {} is {} ms; give a time from 0 to a day", name, time.count());
  return {};
}

class workload_run final : public lab::workload {
public:
  workload_run(lab::stage& on, detail::workload_entry what)
      : on_{on}, what_{std::move(what)},
        link_{
          on,
          {[this](const auto& method, const failure* why) { call_ended(method, why); },
           [this](auto unmet) { note_expectation(std::move(unmet)); },
           [this](const auto& text) { threw("the workload", text); }}} {}

  void start() override;
  void stop() override;
  [[nodiscard]] bool idle() const override {
    return failed() || (busy_.empty() && link_.is_quiet());
  }
  void check() override;
  [[nodiscard]] bool checked() const override { return failed() || passed_; }
  [[nodiscard]] bool failed() const override { return !violations_.empty(); }
  [[nodiscard]] std::vector<std::string> violations() const override {
    return violations_;
  }
  [[nodiscard]] std::uint64_t acked_count() const override { return acked_count_; }
  [[nodiscard]] duration extra_time() const override;

private:
  enum class phase : std::uint8_t { setup, steps, check };
  using ending = std::function<void(const failure* why)>;

  void
  run(const std::string& name, const std::function<result<void>()>& what, ending done);
  void set_up();
  void plan_step(int number);
  void demand_rest();
  void try_check();
  void judge_check(const failure* why);
  [[nodiscard]] std::string why_vacuous() const;

  void call_ended(const std::string& method, const failure* why);
  void note_expectation(std::optional<std::string> unmet);
  void threw(const std::string& who, const std::string& text) {
    violated({fmt::format("exception: {} has thrown: {}", who, text)});
  }
  void violated(std::vector<std::string> all);

  lab::stage& on_;
  detail::workload_entry what_;
  phase phase_ = phase::setup;
  bool stopped_ = false;
  bool passed_ = false;
  std::map<std::string, duration> busy_; // The coroutines in progress, and since when.
  std::uint64_t acked_count_ = 0;        // Calls of steps.
  std::string last_failure_;             // Of a call or of the setup.
  duration checked_since_{};
  std::uint64_t check_count_ = 0;
  std::uint64_t expectation_count_ = 0; // Of the present check, as are the next two.
  std::uint64_t unmet_count_ = 0;
  std::vector<std::string> unmet_;
  std::vector<std::string> violations_;
  workload_link link_; // Last: the code of the app uses all others.
};

void workload_run::start() {
  if (const auto mistake = mistake_in(what_.options); !mistake.empty()) {
    violated({"workload: " + mistake});
    return;
  }
  link_.after({}, [this] {
    link_.create(what_);
    set_up();
  });
}

// Longer than all own deadlines, whose messages say more than those of the run.
duration workload_run::extra_time() const {
  if (failed())
    return {};
  return what_.options.settle_within + what_.options.finish_within + failed_checks_for;
}

void workload_run::run(
  const std::string& name, const std::function<result<void>()>& what, ending done) {
  busy_.emplace(name, on_.now());
  what().then([this, name, done = std::move(done)](const outcome<void>& x) {
    busy_.erase(name);
    if (!x && x.why().thrown)
      threw(name, x.why().why);
    else
      done(x ? nullptr : &x.why());
  });
}

// -- while faults strike

void workload_run::set_up() {
  if (stopped_)
    return;
  run(
    "the setup", [this] { return link_.object().setup(); },
    [this](const failure* why) {
      if (why != nullptr) {
        last_failure_ = why->code + ": " + why->why;
        link_.after(workload_repeat_after, [this] { set_up(); });
        return;
      }
      phase_ = phase::steps;
      last_failure_.clear();
      for (auto number = 0; number < what_.options.clients; ++number)
        plan_step(number);
    });
}

void workload_run::plan_step(int number) {
  const auto longest = std::max<duration>(2 * what_.options.pause, 1ms);
  link_.after(link_.random().between(duration{1ms}, longest), [this, number] {
    if (stopped_)
      return;
    run(
      fmt::format("the step of client {}", number),
      [this, number] { return link_.object().step(number); },
      [this, number](const failure*) { plan_step(number); });
  });
}

void workload_run::stop() {
  stopped_ = true;
  if (!failed())
    link_.after(what_.options.finish_within, [this] { demand_rest(); });
}

void workload_run::demand_rest() {
  if (phase_ == phase::check || busy_.empty())
    return;
  const auto& [name, since] = *busy_.begin();
  violated({fmt::format(
    "workload: {}, which began at {}, has not ended {} after the faults. troupe repeats "
    "it, so it must not loop for ever; if it needs longer, raise the option finish_within",
    name, seconds_text(since), seconds_text(what_.options.finish_within))});
}

// -- after the faults

void workload_run::check() {
  if (failed())
    return;
  if (acked_count_ == 0) {
    violated({"vacuous: " + why_vacuous()});
    return;
  }
  phase_ = phase::check;
  checked_since_ = on_.now();
  link_.after({}, [this] { try_check(); });
}

std::string workload_run::why_vacuous() const {
  if (phase_ == phase::setup)
    return "the setup has never succeeded; its last failure is " + last_failure_;
  if (last_failure_.empty())
    return "no step has made a call";
  return "no call of a step has succeeded; the last failure is " + last_failure_;
}

void workload_run::try_check() {
  const auto number = ++check_count_;
  expectation_count_ = 0;
  unmet_count_ = 0;
  unmet_.clear();
  on_.note("check", fmt::format("begins, number {}", number));
  link_.after(what_.options.finish_within, [this, number] {
    if (number == check_count_ && !busy_.empty())
      violated({fmt::format(
        "workload: the check has not ended after {}. To wait until things have settled, "
        "use the option settle_within; if it needs longer, raise finish_within",
        seconds_text(what_.options.finish_within))});
  });
  run(
    "the check", [this] { return link_.object().check(); },
    [this](const failure* why) { judge_check(why); });
}

void workload_run::judge_check(const failure* why) {
  const auto waited = on_.now() - checked_since_;
  const auto settle = duration{what_.options.settle_within};
  if (!unmet_.empty() && waited >= settle) {
    if (unmet_count_ > unmet_.size())
      unmet_.push_back(fmt::format("invariant: {} more", unmet_count_ - unmet_.size()));
    violated(unmet_);
  } else if (why != nullptr && waited >= settle + failed_checks_for) {
    violated({fmt::format(
      "workload: the check has not reached its end in {}; its last failure is {}: {}",
      seconds_text(waited), why->code, why->why)});
  } else if (!unmet_.empty() || why != nullptr) {
    // Pauses grow, so that a long wait takes few checks.
    link_.after(std::clamp<duration>(waited / 4, workload_repeat_after, 10s), [this] {
      try_check();
    });
  } else if (expectation_count_ == 0) {
    violated({"vacuous: the check has not called expect"});
  } else {
    passed_ = true;
    link_.halt();
  }
}

// -- what the code of the app does

void workload_run::call_ended(const std::string& method, const failure* why) {
  if (why == nullptr) {
    acked_count_ += phase_ == phase::steps ? 1 : 0;
    return;
  }
  last_failure_ = fmt::format("{}: {} ({})", why->code, why->why, method);
  if (why->code == code::internal && !what_.options.allow_internal)
    violated({fmt::format(
      "exception: {} has failed with the code internal: {}", method, why->why)});
}

void workload_run::note_expectation(std::optional<std::string> unmet) {
  ++expectation_count_;
  if (!unmet)
    return;
  if (phase_ != phase::check)
    violated({"invariant: " + *unmet});
  else if (++unmet_count_ <= unmet_shown_max)
    unmet_.push_back("invariant: " + *unmet);
}

// Later violations would only follow from the first.
void workload_run::violated(std::vector<std::string> all) {
  if (!failed())
    violations_ = std::move(all);
  link_.halt();
}

} // namespace

lab::workload_maker workload_of(std::vector<detail::workload_entry> entries) {
  if (entries.empty())
    return {};
  return [entries = std::move(entries)](lab::stage& on) {
    auto all = std::vector<std::unique_ptr<lab::workload>>{};
    for (const auto& each : entries)
      all.push_back(std::make_unique<workload_run>(on, each));
    return lab::group_workloads(std::move(all));
  };
}

} // namespace troupe::apps
