/// Collects the writes of a loop while its earlier ones wait for the disk.
///
/// The log syncs one round at a time, so these writes would wait there anyway. Here they become
/// one message for each shard, instead of one for each turn. It is only for shards of this node
/// that have no slaves. A master with slaves forms groups itself.
///
/// Pure. Not thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace troupe::router {

class write_pacer {
public:
  /// A slow answer of one shard delays the writes to others by at most this, and the grain of a timer.
  static constexpr auto delay_max = std::chrono::milliseconds{2};

  /// So many writes are worth their messages.
  static constexpr std::size_t enough_count = 64;

  /// Whether to keep `count` writes, until an answer comes or `until()` is reached.
  [[nodiscard]] bool holds(std::size_t count, time_point now) const {
    return count > 0 && count < enough_count && missing_count_ > 0 && now < until_;
  }
  [[nodiscard]] time_point until() const { return until_; }

  /// Requests have left. `count` is 0 unless all were such writes.
  void sent(std::size_t count, time_point now) {
    missing_count_ = count;
    until_ = now + delay_max;
  }

  void answered(std::size_t count) { missing_count_ -= std::min(count, missing_count_); }

private:
  std::size_t missing_count_ = 0; // Answers to the last requests.
  time_point until_;
};

} // namespace troupe::router
