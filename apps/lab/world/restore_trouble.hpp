/// The faults for the restore at the end of a run, when the nemesis has stopped. They strike one at
/// a time, mostly at a master, and each ends by itself.
#pragma once

#include "actors/base/random.hpp"
#include "actors/sim/transport.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/replica_watch.hpp"

#include <functional>
#include <utility>

namespace troupe::lab {

class restore_trouble {
public:
  struct environment : probe_environment {
    sim::fabric* network = nullptr;
    const group_checks* groups = nullptr;
    std::function<void()> buggify;     ///< Switches the places of `buggify` on.
    const bool* is_stopping = nullptr; ///< The run is over, so no machine may start.
  };

  restore_trouble(environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  /// Call it when the restore begins.
  void begin() const { in_.buggify(); }

  /// Lets a fault strike within some round trips, unless the last one still lasts.
  void strike();

  /// Lets all running machines lose power, and start again.
  void restart_all() const;

  /// Flushes all stores, so that a restart replays none of the records that they have.
  void flush_all() const;

private:
  [[nodiscard]] machine& any_master();
  /// Begins a fault, and returns what ends it.
  [[nodiscard]] std::function<void()> hit(machine& victim);

  environment in_;
  random_source random_;
  bool is_lasting_ = false;
};

} // namespace troupe::lab
