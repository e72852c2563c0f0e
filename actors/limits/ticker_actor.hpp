/// An actor that calls a function periodically, for a node's housekeeping.
#pragma once

#include "actors/base/time.hpp"
#include "actors/parts/part.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace troupe::actors {

/// Does one round of work, and returns the delay until the next round.
using periodic_task = std::function<duration()>;

enum class task_kind : std::uint8_t { quick, blocking };

/// Describes, for a supervisor, an actor that calls `task` at its start and after each returned
/// delay. A `quick` task runs on a shared event loop; a `blocking` task gets its own thread.
/// @pre `in`, the node's shared services, outlives the actor.
[[nodiscard]] child_spec
ticker(parts::environment& in, std::string name, task_kind kind, periodic_task task);

} // namespace troupe::actors
