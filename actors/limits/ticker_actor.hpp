/// An actor that does nothing but call a function again and again.
#pragma once

#include "actors/base/time.hpp"
#include "actors/parts/part.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace troupe::actors {

/// Returns the time until its next call.
using periodic_task = std::function<duration()>;

enum class task_kind : std::uint8_t { quick, blocking };

/// Describes a supervised actor that calls `task` at its start, and again after each returned
/// delay. A `blocking` task gets its own thread.
/// @pre `in` outlives the child.
[[nodiscard]] child_spec
ticker(parts::environment& in, std::string name, task_kind kind, periodic_task task);

} // namespace troupe::actors
