/// The configuration of CAF (the C++ Actor Framework) for all processes and tests. CAF's own
/// sources, the command line and `caf-application.ini` in the working directory, are ignored.
#pragma once

#include <caf/actor_system_config.hpp>

namespace troupe::actors {

class event_loops;

class system_config : public caf::actor_system_config {
public:
  /// Selects CAF's test scheduler, for tests and simulations: the caller executes the actors, one
  /// message at a time, in virtual time.
  system_config();

  /// Runs the actors on the event loops `loops`, which must outlive the actor system.
  explicit system_config(event_loops& loops);
};

} // namespace troupe::actors
