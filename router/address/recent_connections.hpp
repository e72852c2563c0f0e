/// The connections that the holder of the floating address has accepted since it listed all of
/// them last (connections.hpp).
///
/// A request in progress is often on a new connection, and the whole list is too costly to make
/// for each one. So the holder shares these few separately, and at once unless they come in a flood.
#pragma once

#include "actors/base/time.hpp"
#include "router/address/connections.hpp"

#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

class recent_connections {
public:
  /// `all` were accepted no later than `now`, the oldest first.
  void accepted(const std::vector<client_connection>& all, time_point now);

  /// A list of all connections, which was begun at `began`, has been shared.
  void listed(time_point began);

  /// When `share` may have a text. `time_point::max()` if there is no news.
  [[nodiscard]] time_point due() const;

  /// Returns the text for the other nodes, if it is due. It has the newest connections that fit.
  [[nodiscard]] std::optional<std::string> share(time_point now);

private:
  struct entry {
    client_connection what;
    time_point at;
  };

  std::deque<entry> entries_; // The newest first.
  bool has_news_ = false;
  time_point budget_full_at_{}; // When the rate limit allows a whole burst again.
};

} // namespace troupe::router
