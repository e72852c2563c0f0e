/// Limits the time that the node's loop spends on gzip. A few kilobytes can expand to megabytes,
/// so the limits of input do not.
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace troupe::router::grpc {

class gzip_budget {
public:
  [[nodiscard]] bool has_room(time_point now) const { return paid_until_ <= now + burst; }

  void decompressed(std::size_t bytes, time_point now) {
    paid_until_
      = std::max(paid_until_, now) + cost_of_byte * static_cast<duration::rep>(bytes);
  }

  /// Pays for compressing, if that leaves most of the budget to requests.
  [[nodiscard]] bool may_compress(std::size_t bytes, time_point now) {
    if (paid_until_ > now + burst / 8)
      return false;
    decompressed(8 * bytes, now); // It is about eight times slower.
    return true;
  }

private:
  static constexpr auto cost_of_byte = std::chrono::nanoseconds{10}; // 100 MB a second.
  static constexpr auto burst = std::chrono::milliseconds{400};

  time_point paid_until_ = time_point::min();
};

} // namespace troupe::router::grpc
