/// Lets the main thread wait for signals and for events from other threads.
/// SIGINT, SIGTERM and SIGHUP (the terminal was closed) are blocked in the whole process
/// and read from a descriptor, so there are no signal handlers. If SIGHUP is ignored
/// because of nohup, it ends nothing.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <functional>
#include <utility>

namespace troupe::apps {

class process_signals : public noncopyable {
public:
  /// `signal` is SIGINT or SIGTERM. SIGHUP is `hangup`, because closing a terminal can send it
  /// twice (from the shell and the kernel), which must not count as a second request to end.
  enum class event { signal, hangup, wake, deadline };

  /// For a `server`, SIGUSR1 and SIGUSR2 ask to reopen the log. So does SIGHUP, unless the process
  /// has a controlling terminal at its start.
  enum class process_kind { command, server };

  /// Blocks the signals in this thread and in all threads that it starts later.
  explicit process_signals(process_kind kind = process_kind::command);
  ~process_signals();

  /// The error that occurred in the constructor, or none.
  [[nodiscard]] const error& last_error() const { return failure_; }

  /// `wait` calls `reopen` for each request to reopen the log, and goes on waiting.
  void on_reopen(std::function<void()> reopen) { reopen_ = std::move(reopen); }

  /// Waits for a signal or a call of `wake`. A negative deadline means no limit.
  [[nodiscard]] event wait(duration deadline);

  /// Makes the current or the next `wait` return. Safe from any thread.
  void wake();

private:
  int signals_ = -1;
  int wakes_ = -1;
  bool hangup_ends_;
  std::function<void()> reopen_;
  error failure_;
};

} // namespace troupe::apps
