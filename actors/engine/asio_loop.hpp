/// Event loops that run actors, sockets and timers. *Data loops* run troupe itself, and the first
/// of them is the *node's loop*. *App loops* run the user's code.
///
/// A loop works in iterations, called turns. A turn runs the actors that have messages and the
/// functions of `post`, then the functions of `at_turn_end`. Then it polls the sockets once, and
/// sleeps in that poll if no work is left. So a message within a loop wakes no thread, and all that
/// one turn writes to a connection leaves in one system call.
///
/// One thread at a time runs a loop, but not always the same one. The node's loop may be the *host*
/// of an app loop (its *guest*): an idle host runs a turn of the guest itself (a *visit*), which is
/// faster than waking the guest's thread. If the visit takes long, the guest's thread takes over
/// the host loop, so the two threads swap loops.
///
/// Data loops wake each other in waves (`asio_wave.hpp`). Outside of a wave, a message between them is
/// held until the actor or function that has sent it returns.
///
/// Nothing that runs on a loop may block, because all others wait for it. An actor or a socket
/// belongs to one loop for its whole life, so it needs no locks against others of that loop.
///
/// A loop knows no protocol. Simulations do without it (docs/internals/decisions/0011-one-loop.md).
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/asio_queue.hpp"
#include "actors/engine/asio_wave.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>

namespace troupe::actors {

/// One event loop. To CAF (the C++ Actor Framework) it is an execution unit. Each actor stores its
/// unit, and inherits it from the actor that spawns it.
class event_loop final : public caf::execution_unit {
public:
  using task = std::function<void()>;

  /// Fires the timers that are due, and returns when the next one is.
  using timers = std::function<std::chrono::steady_clock::time_point()>;

  /// The loop that the calling thread runs; null if it runs none.
  [[nodiscard]] static event_loop* current();

  /// Returns the Asio context whose socket handlers this loop runs.
  /// @pre this is a data loop. App loops have no sockets.
  [[nodiscard]] boost::asio::io_context& sockets();

  /// Runs `what` on the loop, soon. Any thread may call this.
  void post(task what);

  /// Runs `what` at the end of the present turn. Outside of the loop, this is the same as `post`.
  void at_turn_end(task what);

  /// Like `at_turn_end`, but if this loop is in a wave, waits for the messages of that wave.
  /// @pre called on this loop.
  void after_wave(task what);

  /// Runs `what` when no data loop has anything to do, or in the first turn after `timeout`.
  /// Functions that wait together run together, at the earliest of their times.
  /// @pre called on this loop, which is the node's.
  void when_idle(task what, std::chrono::steady_clock::duration timeout);

  /// Runs `what` on the loop. Returns when it has run, and everything that it has cancelled
  /// or posted as well. So an object that closes its sockets in `what` can be destroyed
  /// after this call.
  /// @pre not called on the loop.
  void run_and_settle(const task& what);

  /// One run of an actor, which handles a batch of its messages. Each run has a new number.
  struct activity {
    std::uint64_t number = 0;
    const char* actor = nullptr; ///< Its name; null between actors.
  };
  [[nodiscard]] activity running() const { return {run_number_, running_actor_}; }

  /// Returns and clears the last finished run that took at least `length`. Such runs are recorded
  /// only after the first call. If there is none, `actor` is null. Any thread may call this.
  [[nodiscard]] activity take_long_run(std::chrono::steady_clock::duration length);

  // For the scheduler (`asio_scheduler.cpp`):

  /// Attaches the loop to `system`, whose actors it then runs. Each turn calls `fire`.
  void serve(caf::actor_system& system, timers fire);

  /// Undoes `serve`, after running the actors that still have messages.
  void release();

  /// Queues `job`, an actor with messages, and takes over the caller's reference. Thread-safe.
  void run(caf::resumable* job);

  /// Wakes the loop, so that it recomputes when its next timer is due. Thread-safe.
  void look_at_timers();

  void exec_later(caf::resumable* job) override;

  // For `event_loops`:

  /// `of_node` is the node's loop, or null to construct that loop itself. Starts no thread.
  event_loop(event_loop* of_node, bool is_for_data);
  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;
  ~event_loop() override = default;

  /// Runs the loop. Returns this thread's next loop after a swap, or null after `end`.
  [[nodiscard]] event_loop* run_turns();

  /// Ends `run_turns`. Any thread may call this.
  void end();

private:
  /// Who runs the loop.
  enum class runner : std::uint8_t {
    thread,    ///< Its thread.
    nobody,    ///< Its thread sleeps.
    host_next, ///< The host, at the end of its turn. Its thread sleeps.
    host,      ///< The host. Its thread sleeps.
  };

  void run_what_is_ready();
  void run_all(std::vector<task>& list);
  /// Runs one job, and returns the time at which it ended.
  std::chrono::steady_clock::time_point
  run_next_job(std::chrono::steady_clock::time_point begin);
  void take_inbox();
  bool handle_sockets();
  bool handle_known_events();
  [[nodiscard]] bool sleep_until(std::chrono::steady_clock::time_point due);
  [[nodiscard]] bool has_work() const;
  void end_data_turn(std::chrono::steady_clock::time_point next_timer);

  void count_as_awake();
  void count_as_asleep();
  [[nodiscard]] bool are_others_asleep();
  void end_wait_for_idle();

  void leave_wave();
  void release_mail_if_due(
    std::chrono::steady_clock::time_point now, bool was_in_wave = false);
  [[nodiscard]] bool announce_held_mail();

  [[nodiscard]] event_loop* rest();
  [[nodiscard]] event_loop* take_over();
  [[nodiscard]] event_loop* watch_host(std::unique_lock<std::mutex>& lock);
  [[nodiscard]] bool claim_host();
  [[nodiscard]] event_loop* run_guest();
  [[nodiscard]] bool begin_visit(bool is_wanted);
  [[nodiscard]] bool end_visit(bool has_more, bool was_long);

  /// Puts something into the inbox under the lock, and sees to it that the loop runs.
  template <class Put>
  void notify(Put put);

  /// The same, but what comes from a data loop to a data loop waits for the next wave.
  template <class Put>
  void send(Put put);

  event_loop& of_node_;
  event_loop* const host_;             // Null for a data loop.
  boost::asio::io_context sockets_{1}; // Run by one thread at a time.
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{
    sockets_.get_executor()};
  handler_queue handlers_{sockets_};

  // Used only by the thread that runs the loop:
  std::deque<caf::resumable*> jobs_;
  std::vector<task> soon_;
  std::vector<task> at_turn_end_;
  std::vector<task> running_; // A member, to reuse its memory.
  timers fire_timers_;
  std::vector<task> when_idle_;
  std::chrono::steady_clock::time_point idle_due_
    = std::chrono::steady_clock::time_point::max();
  event_loop* guest_ = nullptr; // The loop to run at the end of this turn.
  /// Whether at most one socket was ready at once. None if not polled since the last visit.
  std::optional<bool> is_calm_;
  bool ended_ = false;

  // For other threads:
  std::atomic<std::uint64_t> run_number_ = 0;
  std::atomic<const char*> running_actor_ = nullptr;
  std::atomic<std::chrono::steady_clock::duration> long_run_min_
    = std::chrono::steady_clock::duration::max();

  // For the node's loop:
  std::atomic<int> awake_count_ = 0; // How many other data loops are awake.
  // If set, the last data loop that falls asleep wakes this one.
  std::atomic<bool> awaits_idle_ = false;

  std::atomic<bool> has_mail_ = false; // Changed under the mutex.
  std::mutex mutex_;                   // Guards all below, except the wave.
  std::vector<caf::resumable*> new_jobs_;
  std::vector<task> new_tasks_;
  runner runner_ = runner::thread;
  activity long_run_;

  // For a loop with a host:
  std::condition_variable woken_;
  std::uint64_t visit_count_ = 0; // Incremented at the start and end of a visit.
  bool is_watching_ = false;      // The idle thread watches for long visits.
  int wakes_until_visit_ = 0;     // Its thread runs the next turns itself.

  // All loops use these two of the node's loop.
  std::mutex wave_mutex_; // Lock it before the `mutex_` of any loop.
  wave wave_;

  std::atomic<bool> is_in_wave_ = false; // Stays set if the wave has passed its deadline.
};

/// The loops of a process, and a thread for each.
///
/// The data loops run replicas and the connections of Redis clients. The node's loop also runs
/// links to other nodes, the app's timers and the rest of the node. App code has separate loops
/// because it may keep a thread busy for longer than a replica can wait
/// (docs/internals/decisions/0011-one-loop.md).
///
/// Create it before everything that uses a loop, and destroy it after that.
class event_loops : public noncopyable {
public:
  /// Creates `count` loops, of which `data_count` are data loops. With a single loop, the app
  /// shares it with the node.
  /// @pre 0 < `data_count` < `count`, or both are 1.
  explicit event_loops(std::size_t count = 1, std::size_t data_count = 1);

  /// @pre nothing uses the loops any more.
  ~event_loops();

  [[nodiscard]] event_loop& of_node() const { return *all_.front(); }

  [[nodiscard]] std::size_t data_count() const { return data_count_; }

  /// Returns the data loop `number` modulo `data_count()`. Number 0 is the node's loop.
  [[nodiscard]] event_loop& of_data(std::size_t number) const {
    return *all_[number % data_count_];
  }

  /// Returns the next app loop, round-robin. Thread-safe.
  [[nodiscard]] event_loop& next_of_app();

  [[nodiscard]] const std::vector<std::unique_ptr<event_loop>>& all() const {
    return all_;
  }

private:
  const std::size_t data_count_;
  std::vector<std::unique_ptr<event_loop>> all_; // The data loops come first.
  std::atomic<std::size_t> next_of_app_ = 0;
  std::vector<std::thread> threads_;
};

} // namespace troupe::actors
