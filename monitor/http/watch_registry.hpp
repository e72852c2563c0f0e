/// The subscriptions behind /api/events, which streams results of admin commands to HTTP listeners.
///
/// Each command runs at most once per interval, for all its listeners together, and only
/// while there are any. A listener first gets a snapshot, and then the changes. One that
/// has missed a change gets a snapshot again, so nothing queues up for slow clients.
/// Does no I/O: the caller supplies results and time, and sends the events. Not thread-safe.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/time.hpp"
#include "monitor/http/api_request.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::monitor {

/// A watched command. Its result depends on the listener's access role and individual rights.
struct watch {
  actors::key_role role{};
  std::string path; ///< As after /api/ in a URL, decoded once: "traffic?minutes=5"
  /// The name of a listener with individual rights. Empty: all of the role share the result.
  std::string name{};

  friend auto operator<=>(const watch&, const watch&) = default;
};

class watch_registry {
public:
  using listener = std::uint64_t;

  watch_registry(duration interval, std::size_t watches_max)
      : interval_{interval}, watches_max_{watches_max} {}

  /// Subscribes `who` to `what`. Returns false, and subscribes to nothing, if there would be more
  /// than `watches_max` distinct watches.
  [[nodiscard]] bool add(listener who, const std::vector<watch>& what);
  void remove(listener who);

  /// Returns the commands to run now. Pass each result to `answered`.
  [[nodiscard]] std::vector<watch> due(time_point now);

  /// Returns the time at which to call `due` next. `time_point::max()` if no watch waits to run.
  [[nodiscard]] time_point next_due() const;

  /// An event in the form of server-sent events, and who must get it.
  struct event {
    std::string text;
    std::vector<listener> to;
  };
  /// Records the result `x` of the command `what`, and returns the events to send.
  [[nodiscard]] std::vector<event> answered(const watch& what, const api_answer& x);

  /// Records that an event about `what` could not be sent, so that `who` gets a snapshot next.
  void missed(listener who, const watch& what);

  /// Returns the snapshots that `who` lacks, as far as the values are known. They count as sent.
  /// Call it after `add`, and when the listener's connection has drained.
  [[nodiscard]] std::string catch_up(listener who);

private:
  struct state {
    std::map<listener, bool> listeners; // Whether each one knows `value`.
    std::string value;                  // The latest result. Empty: none yet.
    std::uint64_t number = 0;           // Counts the different values.
    std::string failure; // The event about it; empty if the command succeeds.
    time_point next_run{};
    bool is_running = false;
  };

  duration interval_;
  std::size_t watches_max_;
  std::map<watch, state> watches_;
};

} // namespace troupe::monitor
