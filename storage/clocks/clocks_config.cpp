#include "storage/clocks/clocks_config.hpp"

namespace troupe::clocks {

const std::vector<config_key>& clocks_config::keys() {
  using namespace std::chrono_literals;
  using c = clocks_config;
  constexpr auto key = config_section<c>{"clocks"};
  static const auto result = std::vector{
    key(
      "offset_max", &c::offset_max, {1s, 8760h},
      "A node whose wall clock differs from that of the majority by more than this raises "
      "an alert, and leaves its masterships to others. Keys can expire and jobs can start "
      "this much too early. Smaller needs clocks that are synchronised better. Set the "
      "same value on all nodes."),
    key(
      "compare_interval", &c::compare_interval, {1s, 1h},
      "Time between two comparisons of the wall clock with those of four other nodes. "
      "Shorter finds a clock that drifts sooner. A clock that jumps is compared within a "
      "second, whatever this says.")};
  return result;
}

} // namespace troupe::clocks
