#include "apps/lab/world/virtual_engine.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <utility>

#include <caf/scheduler/test_coordinator.hpp>

namespace troupe::lab {

namespace {

// The engine's test clock starts at one nanosecond (`sim::virtual_time`).
duration since_start(caf::actor_clock::time_point x) {
  return x.time_since_epoch() - duration{1};
}

} // namespace

virtual_engine::virtual_engine(std::uint64_t seed) : random_{seed} {}

// Timers hold references to actors. The destructor of the actor system would run them
// until none is left, and a periodic timer always leaves another one.
virtual_engine::~virtual_engine() {
  TROUPE_ASSERT(std::ranges::none_of(workers_, &worker::asleep));
  ending_ = true;
  due_.clear();
  scheduler().clock().cancel_all();
  while (scheduler().has_job())
    run_job();
  TROUPE_ASSERT(system_.registry().running() == 0 && "an actor outlives its world");
}

caf::scheduler::test_coordinator& virtual_engine::scheduler() {
  return static_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
}

duration virtual_engine::now() { return sim::virtual_time(system_); }

void virtual_engine::after(duration delay, action what) {
  TROUPE_ASSERT(delay >= duration::zero());
  due_.emplace(now() + delay, std::move(what));
}

void virtual_engine::sleep(duration length) {
  if (running_ == nullptr || ending_)
    return;
  auto* self = running_;
  self->asleep = true;
  after(length, [this, self] { resume(*self); });
  self->fiber.suspend();
}

bool virtual_engine::run_until(duration end, const std::function<bool()>& done) {
  for (;;) {
    if (done())
      return true;
    if (stuck())
      return false;
    const auto before = now();
    if (!step(end)) {
      scheduler().clock().current_time += end - now();
      return done();
    }
    ++step_count_;
    steps_now_ = now() == before ? steps_now_ + 1 : 0;
  }
}

/// Returns false when there is nothing to do until `end`.
bool virtual_engine::step(duration end) {
  clock_of_step_ = nullptr;
  if (scheduler().has_job()) {
    auto& jobs = scheduler().jobs;
    std::swap(jobs.front(), jobs[random_.below(jobs.size())]);
    run_job();
    return true;
  }
  const auto& timers = scheduler().clock().schedule();
  auto next = duration::max();
  if (!timers.empty())
    next = since_start(timers.begin()->first);
  if (!due_.empty())
    next = std::min(next, due_.begin()->first);
  if (next > end)
    return false;
  run_due(next);
  return true;
}

void virtual_engine::run_due(duration when) {
  auto& clock = scheduler().clock();
  clock.current_time += std::max(when - now(), duration::zero());
  const auto& timers = clock.schedule();
  if (!timers.empty() && timers.begin()->first <= clock.current_time) {
    scheduler().trigger_timeout();
    return;
  }
  auto first = due_.begin();
  auto what = std::move(first->second);
  due_.erase(first);
  what();
}

void virtual_engine::run_job() {
  auto idle = std::ranges::find(workers_, false, &worker::asleep);
  if (idle == workers_.end()) {
    workers_.emplace_back(*this);
    idle = std::prev(workers_.end());
  }
  resume(*idle);
}

void virtual_engine::resume(worker& x) {
  TROUPE_ASSERT(running_ == nullptr);
  running_ = &x;
  x.asleep = false;
  x.fiber.resume();
  running_ = nullptr;
}

// Its stack is as large as that of a thread.
virtual_engine::worker::worker(virtual_engine& engine)
    : fiber{std::size_t{1} << 20, [&engine] { engine.work(); }} {}

/// The body of each worker: one step for each `resume`, until the worker is destroyed.
void virtual_engine::work() {
  for (;;) {
    scheduler().run_once();
    running_->fiber.suspend();
  }
}

} // namespace troupe::lab
