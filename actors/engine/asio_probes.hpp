/// Finds the loops of this process that no longer run anything.
///
/// It counts probes, and not time. So a process that was paused as a whole does not seem to hang.
#pragma once

#include <chrono>

namespace troupe::actors {

class event_loop;

inline constexpr auto probe_interval = std::chrono::seconds{1};

/// `may_hang`: its hang only fails the health check.
void add_probed_loop(event_loop& x, bool may_hang);
void remove_probed_loop(const event_loop& x);

/// Call it once in each `probe_interval`. Returns for how long a loop has not answered, of those
/// that must not hang.
[[nodiscard]] std::chrono::seconds probe_loops();

/// Whether any loop has not answered for some seconds. Any thread may call this.
[[nodiscard]] bool has_hanging_loop();

} // namespace troupe::actors
