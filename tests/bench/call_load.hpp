/// The load generator of all benchmarks of calls: keeps a number of calls in flight, and
/// records how long each takes.
///
///     while (load.wants_more())
///       call(load.begin()); // Must lead to load.end(), and then here again.
///
/// Not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::bench {

struct run_result {
  double seconds = 0;
  double p50_us = 0;
  double p99_us = 0;
  double p999_us = 0;
  std::uint64_t failures = 0;
};

class call_load {
public:
  using clock = std::chrono::steady_clock;

  call_load(std::uint64_t calls, std::uint32_t in_flight)
      : calls_{calls}, in_flight_{in_flight} {
    took_.reserve(calls);
  }

  /// Whether another call should begin now.
  [[nodiscard]] bool wants_more() const {
    return begun_ < calls_ && begun_ - took_.size() < in_flight_;
  }

  [[nodiscard]] clock::time_point begin() {
    ++begun_;
    return clock::now();
  }

  void end(clock::time_point since, bool ok) {
    took_.push_back(clock::now() - since);
    failures_ += ok ? 0 : 1;
  }

  [[nodiscard]] bool done() const { return took_.size() == calls_; }

  /// @pre `done()`, and there was at least one call.
  [[nodiscard]] run_result result() {
    auto seconds = std::chrono::duration<double>{clock::now() - since_}.count();
    return {seconds, quantile_us(500), quantile_us(990), quantile_us(999), failures_};
  }

private:
  double quantile_us(std::size_t permille) {
    auto at = took_.begin() + static_cast<std::ptrdiff_t>(took_.size() * permille / 1000);
    std::ranges::nth_element(took_, at);
    return std::chrono::duration<double, std::micro>{*at}.count();
  }

  std::uint64_t calls_;
  std::uint32_t in_flight_;
  std::uint64_t begun_ = 0;
  std::uint64_t failures_ = 0;
  clock::time_point since_ = clock::now();
  std::vector<clock::duration> took_;
};

} // namespace troupe::bench
