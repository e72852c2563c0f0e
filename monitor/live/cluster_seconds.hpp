/// Adds up the seconds of all nodes. A second that arrives both from its node and from a keeper
/// counts once.
///
/// Pure. Not thread-safe.
#pragma once

#include "monitor/live/seconds.hpp"

#include <bitset>
#include <cstdint>
#include <map>
#include <string>

namespace troupe::monitor {

class cluster_seconds {
public:
  /// Covers `count` seconds up to and including `last`.
  /// @pre `count` is from 1 to `live_seconds_max`.
  cluster_seconds(unix_second last, std::uint32_t count);

  void add(const node_seconds& x);

  [[nodiscard]] unix_second first() const { return first_; }

  /// Has each second in which some source was running, also the empty ones.
  [[nodiscard]] const std::map<unix_second, second_figures>& sums() const {
    return sums_;
  }

private:
  unix_second first_;
  unix_second last_;
  std::map<unix_second, second_figures> sums_;
  std::map<std::string, std::bitset<live_seconds_max>>
    seen_; // By source, from `first_` on.
};

} // namespace troupe::monitor
