/// The load balancer's thread for work that would block an event loop: file reads, password checks.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

namespace troupe::actors {
class event_loop;
} // namespace troupe::actors

namespace troupe::router::front {

class worker : public noncopyable {
public:
  using task = std::function<void()>;

  /// The thread, called `name`, starts with the first task. @pre both arguments outlive the worker.
  worker(actors::event_loop& loop, const char* name) : loop_{loop}, name_{name} {}
  ~worker(); ///< Waits for the running task, and drops the queued ones.

  /// Runs `work` on the thread, and then `after` on the loop, each only if `owner` still exists.
  /// Not thread-safe. It refuses nothing, and does not keep `owner` alive during `work`.
  void run(std::weak_ptr<void> owner, task work, task after);

  /// Whether so many tasks wait that a new request should be refused.
  [[nodiscard]] bool is_overloaded();

private:
  struct job {
    std::weak_ptr<void> owner;
    task work;
    task after;
  };

  void run_all();

  actors::event_loop& loop_;
  const char* name_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<job> waiting_;
  bool ended_ = false;
  std::thread thread_;
};

} // namespace troupe::router::front
