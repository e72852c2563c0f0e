#include "actors/base/posix_thread.hpp"
#include "actors/engine/workers.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <mutex>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

namespace troupe::actors {

struct workers::pools {
  struct pool {
    std::size_t thread_count;
    std::size_t task_count_max;
    std::atomic<std::size_t> task_count = 0;
    std::optional<boost::asio::thread_pool> threads{};
  };

  std::mutex mutex;
  bool is_stopped = false;
  // By kind.
  std::array<pool, 5> all{
    pool{4, 16'384}, pool{1, 64}, pool{1, 1'024}, pool{2, 1'024}, pool{4, 16'384}};
};

workers::workers() : pools_{std::make_unique<pools>()} {}

workers::~workers() { stop(); }

bool workers::run(work_kind kind, std::function<void()> task) {
  const auto lock = std::lock_guard{pools_->mutex};
  auto& pool = pools_->all.at(static_cast<std::size_t>(kind));
  if (pools_->is_stopped || pool.task_count >= pool.task_count_max)
    return false;
  if (!pool.threads)
    pool.threads.emplace(pool.thread_count);
  ++pool.task_count;
  boost::asio::post(*pool.threads, [&pool, task = std::move(task)] {
    if (thread_local auto has_begun = false; !std::exchange(has_begun, true))
      begin_thread("troupe-worker");
    task();
    --pool.task_count;
  });
  return true;
}

void workers::stop() {
  {
    const auto lock = std::lock_guard{pools_->mutex};
    pools_->is_stopped = true;
  }
  for (auto& x : pools_->all)
    x.threads.reset();
}

} // namespace troupe::actors
