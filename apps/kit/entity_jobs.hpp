/// Performs a change of a job that an entity has stored; see entity_timers.hpp.
///
/// Two nodes may run the entity, and one of them may have an outdated change. So each reads the
/// job, then checks that the entity still has this change, and then writes the job if it is
/// unchanged. A newer change writes the row in any case, so the outdated one cannot follow it.
#pragma once

#include "apps/kit/entity_timers.hpp"

#include <functional>

namespace troupe::apps {

/// Calls `done` later, with none if the change is performed or outdated. May be repeated.
/// @pre `with` lives until then, or drops its callbacks.
void change_job(
  timer_tools& with, const router::v1::DueTimer& change, wall_point now,
  std::function<void(const error&)> done);

} // namespace troupe::apps
