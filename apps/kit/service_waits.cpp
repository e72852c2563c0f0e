#include "apps/kit/service_waits.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include <sys/single_threaded.h>

namespace troupe::apps {

namespace {

/// When a simulation waits for another thread, in its own time, and for how long in real time.
constexpr auto thread_awaited_after = duration{std::chrono::milliseconds{1}};
constexpr auto thread_wait_max = std::chrono::seconds{2};

} // namespace

/// What timers and other threads reach the waits through, as long as these exist.
class service_waits::waker : public std::enable_shared_from_this<waker> {
public:
  waker(service_waits& to, bool simulated) : to_{&to}, simulated_{simulated} {}

  [[nodiscard]] bool simulated() const { return simulated_; }

  void close() {
    const auto lock = std::lock_guard{mutex_};
    to_ = nullptr;
  }

  /// Returns a function for the actor of the waits.
  template <class Event>
  [[nodiscard]] std::function<void()> entering(Event what) {
    return [self = shared_from_this(), what] {
      if (self->to_ != nullptr) // Only this actor changes it.
        what(*self->to_);
    };
  }

  /// For any thread. `arrived` is only for `await_thread`.
  void notify(std::uint64_t number, bool& arrived) {
    const auto lock = std::lock_guard{mutex_};
    arrived = true;
    // No other thread may touch a simulation.
    if (simulated_ && std::this_thread::get_id() != simulator_)
      knocked_.notify_all();
    else if (to_ != nullptr)
      to_->runtime_.post(entering([number](service_waits& x) { x.end(number, {}); }));
  }

  /// Stops a simulation until a thread has knocked. Returns whether one has.
  [[nodiscard]] bool await_thread(const bool& arrived) {
    auto lock = std::unique_lock{mutex_};
    return __libc_single_threaded != 0
             ? arrived
             : knocked_.wait_for(lock, thread_wait_max, [&] { return arrived; });
  }

private:
  std::mutex mutex_;
  std::condition_variable knocked_;
  service_waits* to_;
  bool simulated_;
  std::thread::id simulator_ = std::this_thread::get_id();
};

service_waits::service_waits(router::service_runtime& runtime, bool simulated)
    : runtime_{runtime}, waker_{std::make_shared<waker>(*this, simulated)} {}

service_waits::~service_waits() { waker_->close(); }

void service_waits::pause(duration length, wait what) {
  const auto kind = length <= what.time_left ? awaited::time : awaited::too_long_time;
  const auto until = std::min(length, what.time_left);
  add(std::move(what), kind, until);
}

std::function<void()> service_waits::expect(wait what, bool from_thread) {
  const auto until = what.time_left;
  const auto number
    = add(std::move(what), from_thread ? awaited::thread : awaited::actor, until);
  const auto arrived = std::make_shared<bool>(false);
  if (from_thread && waker_->simulated())
    runtime_.after(
      thread_awaited_after, waker_->entering([number, arrived](service_waits& x) {
        if (x.waits_.contains(number) && x.waker_->await_thread(*arrived))
          x.end(number, {});
      }));
  return [at = waker_, number, arrived] { at->notify(number, *arrived); };
}

void service_waits::give_up(const router::call_id& x) {
  auto numbers = std::vector<std::uint64_t>{};
  for (const auto& [number, each] : waits_)
    if (each.what.on_behalf_of == x)
      numbers.push_back(number);
  for (const auto number : numbers)
    end(number, fail(code::cancelled, "the caller has withdrawn the call"));
}

std::uint64_t service_waits::add(wait what, awaited kind, duration length) {
  const auto due = runtime_.now() + length;
  waits_.emplace(++last_, entry{std::move(what), kind, due});
  by_time_.emplace(due, last_);
  arm();
  return last_;
}

void service_waits::arm() {
  if (by_time_.empty() || by_time_.begin()->first >= armed_)
    return;
  // A timer cannot be cancelled, so those for a very long wait would pile up.
  armed_ = std::min(by_time_.begin()->first, runtime_.now() + std::chrono::minutes{1});
  runtime_.after(
    std::max(armed_ - runtime_.now(), duration::zero()),
    waker_->entering([due = armed_](service_waits& x) { x.tick(due); }));
}

void service_waits::tick(time_point armed_for) {
  if (armed_ == armed_for)
    armed_ = time_point::max();
  const auto now = std::max(runtime_.now(), armed_for);
  // What the callbacks add belongs to a later turn, so that a loop of pauses stops no others.
  auto over = std::vector<std::pair<std::uint64_t, awaited>>{};
  for (; !by_time_.empty() && by_time_.begin()->first <= now;
       by_time_.erase(by_time_.begin()))
    over.emplace_back(by_time_.begin()->second, waits_.at(by_time_.begin()->second).kind);
  arm();
  for (const auto& [number, kind] : over)
    if (kind == awaited::time)
      end(number, {});
    else
      end(
        number, fail(
                  code::deadline_exceeded,
                  kind == awaited::thread  ? "a promise was not delivered in time"
                  : kind == awaited::actor ? "an actor has not answered in time"
                                           : "the deadline has passed in a sleep"));
}

void service_waits::end(std::uint64_t number, outcome<void> how) {
  const auto found = waits_.extract(number);
  if (found.empty())
    return;
  by_time_.erase({found.mapped().due, number});
  found.mapped().what.done(std::move(how));
}

} // namespace troupe::apps
