/// Runs all actors of a simulated cluster in one thread and in virtual time.
/// In a step, one actor handles one message. The engine picks a random actor among those that have
/// a message. When none has, time jumps to the next planned action. The same seed gives the same
/// steps. In a real node, an actor that waits for a disk blocks its thread. Here, each step runs on
/// a fiber, and `sleep` suspends the fiber while the other actors continue. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "actors/engine/system_config.hpp"
#include "actors/os/fiber.hpp"
#include "actors/sim/clock.hpp"

#include <cstdint>
#include <functional>
#include <list>
#include <map>

#include <caf/actor_system.hpp>

namespace caf::scheduler {
class test_coordinator;
} // namespace caf::scheduler

namespace troupe::lab {

class virtual_engine : public noncopyable {
public:
  using action = std::function<void()>;

  explicit virtual_engine(std::uint64_t seed);

  /// @pre all actors apart from the engine's own were asked to end, and none sleeps.
  ~virtual_engine();

  [[nodiscard]] caf::actor_system& system() { return system_; }

  /// Virtual time since the start.
  [[nodiscard]] duration now();

  /// Calls `what` after `delay`, between two steps. Actions of the same time run in the
  /// order of these calls.
  void after(duration delay, action what);

  /// Suspends the calling actor for `length` of virtual time. Outside an actor, returns at once.
  void sleep(duration length);

  /// Runs until the virtual time `end`, until `done` returns true, or until `stuck`. Calls `done`
  /// after every step, and returns its last result.
  bool run_until(duration end, const std::function<bool()>& done);

  /// Whether actors send each other messages without end, so that time stands still.
  [[nodiscard]] bool stuck() const { return steps_now_ > steps_now_max; }

  /// The number of steps so far.
  [[nodiscard]] std::uint64_t step_count() const { return step_count_; }

  /// The clock that the present step has read last, which tells its machine. May be null.
  [[nodiscard]] const sim::virtual_clock* clock_of_step() const { return clock_of_step_; }
  void step_reads(const sim::virtual_clock* x) { clock_of_step_ = x; }

private:
  static constexpr std::uint64_t steps_now_max = 2'000'000;

  /// A fiber for steps. At most one of them does not sleep.
  struct worker {
    explicit worker(virtual_engine& engine);

    actors::fiber fiber;
    bool asleep = false;
  };

  [[nodiscard]] caf::scheduler::test_coordinator& scheduler();
  [[nodiscard]] bool step(duration end);
  void run_job();
  void run_due(duration when);
  void resume(worker& x);
  void work();

  actors::system_config config_;
  caf::actor_system system_{config_};
  random_source random_;
  std::multimap<duration, action> due_; // Equal times in order of insertion.
  std::list<worker> workers_;
  worker* running_ = nullptr; // Null between steps.
  const sim::virtual_clock* clock_of_step_ = nullptr;
  bool ending_ = false;
  std::uint64_t step_count_ = 0;
  std::uint64_t steps_now_ = 0; // Since the last change of the time.
};

} // namespace troupe::lab
