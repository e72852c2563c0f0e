/// The configuration of CAF, the same for all processes and tests.
///
/// CAF's own configuration sources, the command line and `caf-application.ini` in the
/// working directory, are ignored.
#pragma once

#include <caf/actor_system_config.hpp>

namespace troupe::actors {

class event_loops;

class system_config : public caf::actor_system_config {
public:
  /// The caller executes the actors, one message at a time, in virtual time. For tests
  /// and simulations.
  system_config();

  /// The actors run on `loops`, which must outlive the actor system.
  explicit system_config(event_loops& loops);
};

} // namespace troupe::actors
