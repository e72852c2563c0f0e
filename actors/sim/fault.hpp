/// The faults of the simulated network, as values that schedules and traces can contain.
/// Faults between two hosts affect one direction: `cut{"a", "b"}` blocks only what a
/// sends to b. The exception is `reset`.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>
#include <string>
#include <variant>

namespace troupe::sim {

/// Blocks all traffic from one host to another until `heal`. Attempts to connect (dials) time out.
/// Connections stay open.
struct cut {
  std::string from, to;
};

/// Ends `cut` and `stall` in this direction. The blocked traffic is sent again within
/// `network_config::retransmit_max`, and arrives in order within each connection.
struct heal {
  std::string from, to;
};

struct heal_all {}; ///< Ends every `cut`, `stall`, `delay` and `narrow`.

/// A `cut` that ends after `length`.
struct stall {
  std::string from, to;
  duration length;
};

/// Adds `extra` to the latency of all traffic that is sent within `length`.
struct delay {
  std::string from, to;
  duration extra;
  duration length;
};

/// For `length`, no segment with more than `bytes_max` arrives, as with a wrong MTU. The rest of
/// its connection waits behind it.
struct narrow {
  std::string from, to;
  std::size_t bytes_max;
  duration length;
};

/// Breaks all connections and dials between two hosts immediately, at both ends.
struct reset {
  std::string one, other;
};

/// Kills the process, but not the machine. Its listeners close, and its peers get resets after the
/// latency. Combine it with cuts in both directions to simulate a power failure.
struct crash {
  std::string host;
};

/// Suspends the process until `resume`. Until then it sends nothing and its actors receive nothing
/// from the network; `resume` delivers what was held back, in order. The machine still answers
/// handshakes, so dials to it succeed. Timers go on, unless the test also holds back the clock.
struct pause {
  std::string host;
};

struct resume {
  std::string host;
};

using fault
  = std::variant<cut, heal, heal_all, stall, delay, reset, crash, pause, resume, narrow>;

} // namespace troupe::sim
