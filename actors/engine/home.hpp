/// Chooses the event loop on which an actor runs.
///
/// Each actor has a home for its whole life: one of the loops of its process
/// (actors/engine/asio_loop.hpp). An actor that another one spawns gets the home of its parent.
/// Other actors live on the loop of the node, unless they are spawned by `spawn_at`.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include <caf/actor_config.hpp>
#include <caf/actor_system.hpp>
#include <caf/fwd.hpp>

namespace troupe::actors {

class event_loops;

/// Returns a home for another actor that runs code of the app. Returns null if `loops` is
/// null, as in simulations.
[[nodiscard]] caf::execution_unit* home_for_app(event_loops* loops);

/// Returns one of the data loops, always the same one for the same `number`. Returns null if
/// `loops` is null.
[[nodiscard]] caf::execution_unit*
home_for_data(const event_loops* loops, std::size_t number);

/// Spawns an actor whose home is `home`; null for the default.
template <class Function, class... Arguments>
auto spawn_at(
  caf::execution_unit* home, caf::actor_system& system, Function function,
  Arguments&&... arguments) {
  auto config = caf::actor_config{home};
  return system.spawn_functor(
    std::true_type{}, config, function, std::forward<Arguments>(arguments)...);
}

} // namespace troupe::actors
