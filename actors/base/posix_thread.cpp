#include "actors/base/posix_thread.hpp"

#include "actors/base/noncopyable.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <memory>
#include <utility>

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe {

namespace {

/// Lets a signal's handler run after the thread's own stack has overflowed.
class signal_stack : public noncopyable {
public:
  signal_stack() {
    auto stack = stack_t{};
    if (::sigaltstack(nullptr, &stack) != 0 || stack.ss_flags != SS_DISABLE)
      return; // A sanitizer has its own.
    memory_ = std::make_unique_for_overwrite<bytes>();
    stack = {.ss_sp = memory_->data(), .ss_flags = 0, .ss_size = memory_->size()};
    ::sigaltstack(&stack, nullptr);
  }
  ~signal_stack() {
    const auto none = stack_t{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (memory_)
      ::sigaltstack(&none, nullptr);
  }

private:
  using bytes = std::array<char, std::size_t{128} << 10>;
  std::unique_ptr<bytes> memory_;
};

} // namespace

void begin_thread(const char* name) {
  thread_local const auto stack = signal_stack{};
  auto signals = sigset_t{};
  sigfillset(&signals);
  for (const auto own : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGPROF})
    sigdelset(&signals, own);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  pthread_setname_np(pthread_self(), name);
}

// SCHED_IDLE would starve beside an app that is always busy.
void run_in_background() {
  thread_local auto is_done = false;
  if (std::exchange(is_done, true))
    return;
  struct { // `sched_attr`, which glibc 2.36 does not declare.
    std::uint32_t size = 0;
    std::uint32_t policy = SCHED_BATCH;
    std::uint64_t flags = 0;
    std::int32_t nice = std::min(::getpriority(PRIO_PROCESS, 0) + 5, 19);
    std::uint32_t priority = 0;
    // From Linux 6.12 on, a thread with a shorter time slice preempts this one at once.
    std::uint64_t slice_ns = 20'000'000;
    std::uint64_t deadline_ns = 0;
    std::uint64_t period_ns = 0;
  } wanted;
  wanted.size = sizeof(wanted);
  // If the system refuses, the thread keeps its priority.
  static_cast<void>(::syscall(SYS_sched_setattr, 0, &wanted, 0));
}

} // namespace troupe
