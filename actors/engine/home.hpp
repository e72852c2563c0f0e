/// Chooses an actor's *home*: the event loop (asio_loop.hpp) on which it runs for its whole life.
/// An actor that another one spawns gets the home of its parent. Other actors run on the node's
/// main loop, unless they are spawned by `spawn_at`.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include <caf/actor_config.hpp>
#include <caf/actor_system.hpp>
#include <caf/fwd.hpp>

namespace troupe::actors {

class event_loops;

/// Returns the next of the loops that run the user's code, round-robin. Returns null if `loops` is
/// null, as in simulations.
[[nodiscard]] caf::execution_unit* home_for_app(event_loops* loops);

/// Returns one of the loops that run shard replicas and Redis connections: `number` modulo their
/// count. Returns null if `loops` is null.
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
