/// A cooperative scheduler of fibers, for the tasks that coordinate sharded SQL databases. Each
/// task has a stack of its own, and one runs at a time. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

namespace troupe::sql {

class tasks : public noncopyable {
public:
  tasks();
  ~tasks();

  /// Adds a task, which begins in the next `run`.
  /// @pre `body` throws nothing.
  void add(std::function<void()> body);

  /// Runs tasks until all wait. Returns their earliest deadline; call `run` again by then.
  /// @pre it is not called by a task.
  time_point run(time_point now);

  /// Lets the calling task wait for `wake`, or until `deadline`.
  void wait(time_point deadline);

  /// The number of the calling task.
  [[nodiscard]] std::uint64_t current() const { return current_; }

  /// Ends the `wait` of a task, which resumes in `run`. Has no effect if the task has ended.
  /// `number` is what `current` returns in that task. A wake-up is not kept for a later `wait`.
  void wake(std::uint64_t number);
  void wake_all();

  /// Unwinds the stacks of all tasks, the newest first.
  /// @pre it is not called by a task.
  void clear();

  [[nodiscard]] std::size_t count() const { return all_.size(); }

private:
  struct task;

  std::map<std::uint64_t, std::unique_ptr<task>> all_;
  std::uint64_t last_number_ = 0;
  std::uint64_t current_ = 0;
};

} // namespace troupe::sql
