#include "actors/engine/asio_scheduler.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/detail/simple_actor_clock.hpp>
#include <caf/group.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe::actors {

namespace {

/// CAF's clock, whose timers fire on a loop. Thread-safe.
class loop_clock final : public caf::detail::simple_actor_clock {
  using base = caf::detail::simple_actor_clock;

public:
  explicit loop_clock(event_loop& loop) : loop_{loop} {}

  /// From now on, delayed messages that `loop` sends wait in a clock of their own, which is
  /// returned. They cannot be cancelled, and most are for the sender itself. So such a timer
  /// wakes only one thread. Call it before the first timer is set.
  loop_clock& branch_for(event_loop& loop) {
    return *branches_.emplace_back(std::make_unique<loop_clock>(loop));
  }

  void set_ordinary_timeout(
    time_point due, caf::abstract_actor* self, caf::atom_value type,
    std::uint64_t id) override {
    change([&] { base::set_ordinary_timeout(due, self, type, id); });
  }
  void set_multi_timeout(
    time_point due, caf::abstract_actor* self, caf::atom_value type,
    std::uint64_t id) override {
    change([&] { base::set_multi_timeout(due, self, type, id); });
  }
  void set_request_timeout(
    time_point due, caf::abstract_actor* self, caf::message_id id) override {
    change([&] { base::set_request_timeout(due, self, id); });
  }
  void cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) override {
    change([&] { base::cancel_ordinary_timeout(self, type); });
  }
  void cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) override {
    change([&] { base::cancel_request_timeout(self, id); });
  }
  void cancel_timeouts(caf::abstract_actor* self) override {
    change([&] { base::cancel_timeouts(self); });
  }
  void schedule_message(
    time_point due, caf::strong_actor_ptr receiver,
    caf::mailbox_element_ptr content) override {
    const auto* sender = event_loop::current();
    for (const auto& x : branches_)
      if (&x->loop_ == sender)
        return x->schedule_message(due, std::move(receiver), std::move(content));
    change([&] { base::schedule_message(due, std::move(receiver), std::move(content)); });
  }
  void schedule_message(
    time_point due, caf::group target, caf::strong_actor_ptr sender,
    caf::message content) override {
    change([&] {
      base::schedule_message(
        due, std::move(target), std::move(sender), std::move(content));
    });
  }
  /// The last reference to an actor may be in a timer. Then the actor ends, and changes the
  /// timers. So they are destroyed outside of `change`.
  void cancel_all() override {
    for (const auto& x : branches_)
      x->cancel_all();
    auto all = schedule_map{};
    change([&] {
      actor_lookup_.clear();
      all.swap(schedule_);
    });
  }

  /// Fires the timers that are due, and returns when the next one is. Call it on the
  /// loop's thread.
  time_point fire() {
    if (const auto next = next_.load(); next > now())
      return next;
    // A message can end an actor, which then cancels its timers. So nothing is sent under
    // the lock.
    for (auto& x : take_due())
      ship(*x);
    return next_;
  }

private:
  template <class Change>
  void change(Change how) {
    const auto lock = std::lock_guard{mutex_};
    how();
    const auto before = next_.load();
    note_next();
    if (next_.load() < before)
      loop_.look_at_timers();
  }

  void note_next() {
    next_ = schedule_.empty() ? time_point::max() : schedule_.begin()->first;
  }

  std::vector<unique_delayed_event_ptr> take_due() {
    auto result = std::vector<unique_delayed_event_ptr>{};
    const auto lock = std::lock_guard{mutex_};
    const auto end = schedule_.upper_bound(now());
    for (auto x = schedule_.begin(); x != end; x = schedule_.erase(x)) {
      if (x->second->backlink != actor_lookup_.end())
        actor_lookup_.erase(x->second->backlink);
      result.push_back(std::move(x->second));
    }
    note_next();
    return result;
  }

  event_loop& loop_;
  std::vector<std::unique_ptr<loop_clock>> branches_;
  std::atomic<time_point> next_ = time_point::max(); // Changed under the mutex.
  // A cancelled timer may have the last reference to its actor, whose end cancels others.
  std::recursive_mutex mutex_;
};

class loop_scheduler final : public caf::scheduler::abstract_coordinator {
  using base = caf::scheduler::abstract_coordinator;

public:
  loop_scheduler(caf::actor_system& system, event_loops& loops)
      : base{system}, loops_{loops}, clock_{loops.of_node()} {}

  caf::actor_clock& clock() noexcept override { return clock_; }

  /// CAF calls this when an actor has its first new message. Then nothing else uses the
  /// actor, so its home can be read on any thread.
  void enqueue(caf::resumable* job) override { home_of(*job).run(job); }

protected:
  void start() override {
    auto clocks = std::vector<loop_clock*>(loops_.all().size());
    clocks.front() = &clock_;
    for (std::size_t i = 1; i < loops_.data_count(); ++i)
      clocks[i] = &clock_.branch_for(loops_.of_data(i));
    for (std::size_t i = 0; i < clocks.size(); ++i)
      loops_.all()[i]->serve(
        system(), clocks[i] != nullptr ? event_loop::timers{[of_loop = clocks[i]] {
          return of_loop->fire();
        }}
                                       : event_loop::timers{});
    base::start();
  }

  void stop() override {
    stop_actors();
    for (const auto& loop : loops_.all())
      loop->release();
    clock_.cancel_all();
  }

private:
  /// Returns the loop that the actor belongs to. An actor that was spawned outside of a
  /// loop has none of our loops as its unit, and gets the loop of the node.
  [[nodiscard]] event_loop& home_of(const caf::resumable& job) const {
    if (job.subtype() != caf::resumable::scheduled_actor)
      return loops_.of_node();
    const auto* unit = static_cast<const caf::scheduled_actor&>(job).context();
    const auto found = std::ranges::find_if(
      loops_.all(), [unit](const auto& x) { return x.get() == unit; });
    return found != loops_.all().end() ? **found : loops_.of_node();
  }

  event_loops& loops_;
  loop_clock clock_;
};

} // namespace

void run_on(event_loops& loops, caf::actor_system_config& config) {
  config.module_factories.emplace_back(
    [&loops](caf::actor_system& system) -> caf::actor_system::module* {
      return new loop_scheduler{system, loops};
    });
}

} // namespace troupe::actors
