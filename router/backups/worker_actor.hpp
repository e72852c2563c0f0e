/// A worker thread for the blocking I/O of backups (S3 or a folder). Runs one task at a time.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/fetch/web_client.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct backup_work {
  std::function<void()> run;
};

/// Tells the actor that submitted a task that it is done. That actor must call `resume`.
struct backup_work_ended {
  std::function<void()> resume;
};

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::backup_work)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::backup_work_ended)

namespace troupe::router {

using backup_worker_actor = caf::typed_actor<
  // Blocks. Use `backup_worker::run`.
  caf::reacts_to<backup_work>>;

/// Starts the actor; pass it to `spawn`. `context` must outlive the actor.
backup_worker_actor::behavior_type make_backup_worker(
  backup_worker_actor::pointer self, const actors::actor_context* context);

/// The handle through which actors submit tasks. They find it in the node's service locator.
struct backup_worker {
  /// Limits the queued tasks, because a dead network file system can block the thread for ever.
  static constexpr auto waiting_max = 16;

  backup_worker_actor actor{};
  std::shared_ptr<std::atomic<int>> waiting = std::make_shared<std::atomic<int>>(0);

  /// Calls `work` on the worker's thread, and later `done` in the actor `self`. There is no
  /// deadline: the caller has one for its whole task.
  template <class T, class Self>
  void run(
    Self* self, std::function<expected<T>()> work,
    std::function<void(expected<T>)> done) const {
    using owner_actor = caf::typed_actor<caf::reacts_to<backup_work_ended>>;
    auto end = [owner = caf::actor_cast<owner_actor>(self),
                resume = std::move(done)](expected<T> result) {
      caf::anon_send(
        owner, backup_work_ended{[resume, x = std::move(result)] { resume(x); }});
    };
    if (*waiting >= waiting_max)
      return end(fail(ec::busy, "an earlier access to the store of backups hangs"));
    ++*waiting;
    self->send(actor, backup_work{[task = std::move(work), end, count = waiting] {
                 auto result = task();
                 --*count;
                 end(std::move(result));
               }});
  }
};

/// Cancels the work that was given its `token`: by `cancel`, and when it is destroyed.
class work_canceller : public noncopyable {
public:
  ~work_canceller() { *is_cancelled_ = true; }

  [[nodiscard]] actors::cancellation token() const {
    return [flag = is_cancelled_] { return flag->load(); };
  }

  /// Cancels the tokens handed out so far, but not later ones.
  void cancel() {
    *std::exchange(is_cancelled_, std::make_shared<std::atomic<bool>>(false)) = true;
  }

private:
  std::shared_ptr<std::atomic<bool>> is_cancelled_
    = std::make_shared<std::atomic<bool>>(false);
};

} // namespace troupe::router
