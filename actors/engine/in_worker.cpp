#include "actors/engine/in_worker.hpp"

#include <exception>

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::actors {

void run_in_worker(
  caf::scheduled_actor* self, const actor_context& context, work_kind kind,
  std::function<void()> work, std::function<void()> then) {
  const auto actor = caf::actor_cast<caf::actor>(self->ctrl());
  // It is moved, and never copied, so that what it holds ends in the actor.
  const auto next = std::make_shared<continuation>(continuation{std::move(then)});
  auto task = [actor, next, work = std::move(work)] {
    try {
      work();
    } catch (...) {
      next->run = [why = std::current_exception(), held = std::move(next->run)] {
        std::rethrow_exception(why);
      };
    }
    caf::anon_send(actor, std::move(*next));
  };
  if (context.workers == nullptr)
    task();
  else if (!context.workers->run(kind, std::move(task)))
    caf::anon_send(actor, std::move(*next));
}

} // namespace troupe::actors
