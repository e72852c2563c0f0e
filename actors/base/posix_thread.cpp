#include "actors/base/posix_thread.hpp"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <utility>

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe {

void begin_thread(const char* name) {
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
