/// Tracks since when each pair of simulated nodes has been free of faults, so that checks know when
/// the two must see each other as alive. The fault injector reports each fault here. Nodes are
/// given by index, and times count from the start of the simulation. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>
#include <vector>

namespace troupe::lab {

class quiet_periods {
public:
  explicit quiet_periods(std::size_t node_count)
      : count_{node_count}, links_(node_count * node_count), nodes_(node_count) {}

  /// Until `until`, messages from `from` to `to` may be late or lost.
  void disturb_link(std::size_t from, std::size_t to, duration until);

  /// Until `until`, the node itself may not work.
  void disturb_node(std::size_t index, duration until);

  /// All faults end now.
  void heal(duration now);

  /// The end of the last disturbance of the two nodes and of the links between them, in both
  /// directions. It is in the future while a disturbance lasts, and zero when there was none.
  [[nodiscard]] duration calm_since(std::size_t a, std::size_t b) const;

private:
  [[nodiscard]] std::size_t place(std::size_t from, std::size_t to) const {
    return from * count_ + to;
  }

  std::size_t count_;
  std::vector<duration> links_; // The end of the disturbance of each ordered pair.
  std::vector<duration> nodes_;
};

} // namespace troupe::lab
