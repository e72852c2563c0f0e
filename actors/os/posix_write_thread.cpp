#include "actors/os/posix_write_thread.hpp"

#include "actors/base/posix_thread.hpp"
#include "actors/os/system_error.hpp"

#include <cerrno>
#include <utility>

#include <sys/eventfd.h>
#include <unistd.h>

namespace troupe::actors {

expected<std::unique_ptr<write_thread>> write_thread::make() {
  const auto ended = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (ended < 0)
    return system_error("eventfd", errno);
  return std::unique_ptr<write_thread>{new write_thread{ended}};
}

// The semaphores and atomic waits of libstdc++ spin before they sleep.
write_thread::write_thread(int ended) : ended_{ended} {
  ::sem_init(&started_, 0, 0);
  thread_ = std::thread{[this] { run(); }};
}

write_thread::~write_thread() {
  ::sem_post(&started_); // Without a write, this ends the thread.
  thread_.join();
  ::sem_destroy(&started_);
  ::close(ended_);
}

void write_thread::start(const block_write& x) {
  write_ = x;
  has_write_ = true;
  ::sem_post(&started_);
}

std::optional<error> write_thread::take_result() {
  if (!has_result_.exchange(false))
    return std::nullopt;
  return std::exchange(result_, {});
}

void write_thread::run() {
  begin_thread("troupe-log");
  for (;;) {
    if (::sem_wait(&started_) != 0)
      continue; // By a signal.
    if (!has_write_.exchange(false))
      return;
    result_ = write_.perform();
    has_result_ = true;
    ::eventfd_write(ended_, 1);
  }
}

} // namespace troupe::actors
