#include "router/front/proxy/worker_io.hpp"

#include "actors/engine/asio_loop.hpp"

#include <cstddef>
#include <utility>

#include <pthread.h>

namespace troupe::router::front {

worker::~worker() {
  {
    const auto lock = std::lock_guard{mutex_};
    ended_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable())
    thread_.join();
}

void worker::run(std::weak_ptr<void> owner, task work, task after) {
  if (!thread_.joinable())
    thread_ = std::thread{[this] { run_all(); }};
  {
    const auto lock = std::lock_guard{mutex_};
    waiting_.push_back({std::move(owner), std::move(work), std::move(after)});
  }
  changed_.notify_one();
}

bool worker::is_overloaded() {
  constexpr auto waiting_max = std::size_t{20'000};
  const auto lock = std::lock_guard{mutex_};
  return waiting_.size() >= waiting_max;
}

void worker::run_all() {
  pthread_setname_np(pthread_self(), name_);
  auto lock = std::unique_lock{mutex_};
  for (;;) {
    changed_.wait(lock, [this] { return ended_ || !waiting_.empty(); });
    if (ended_)
      return;
    auto next = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    if (!next.owner.expired()) {
      next.work();
      loop_.post([owner = std::move(next.owner), after = std::move(next.after)] {
        if (!owner.expired())
          after();
      });
    }
    next = {}; // It may close a file, which needs no lock.
    lock.lock();
  }
}

} // namespace troupe::router::front
