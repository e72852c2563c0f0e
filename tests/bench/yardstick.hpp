/// How run.py steers the yardsticks that are programs of ours.
#pragma once

#include "tests/bench/call_load.hpp"

#include <cstdint>
#include <iostream>
#include <string>

namespace troupe::bench {

/// Says on stdout that the program is ready. Then each line of stdin, "CALLS IN_FLIGHT",
/// orders a run, and its result is a line of stdout. Returns when stdin ends.
template <class Run>
void obey(Run run) {
  std::cout << "ready" << std::endl;
  auto calls = std::uint64_t{};
  auto in_flight = std::uint32_t{};
  while (std::cin >> calls >> in_flight) {
    const run_result x = run(calls, in_flight);
    std::cout << x.seconds << ' ' << x.p50_us << ' ' << x.p99_us << ' ' << x.p999_us
              << ' ' << x.failures << std::endl;
  }
}

/// The same for a program that only serves others.
inline void serve() {
  std::cout << "ready" << std::endl;
  for (auto line = std::string{}; std::getline(std::cin, line);)
    continue;
}

} // namespace troupe::bench
