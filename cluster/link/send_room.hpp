/// Back-pressure for the connection (link) to a peer: counts the reserved bytes of its send queue.
/// Senders `take` space on their own threads, without a message to the link. The link calls
/// `give_back` once their message was sent or has failed. Thread-safe.
#pragma once

#include "actors/base/assert.hpp"

#include <atomic>
#include <cstddef>

namespace troupe::cluster {

class send_room {
public:
  explicit send_room(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Reserves `bytes`. Returns false if there is not enough space. If nothing is
  /// reserved, every size succeeds, so that large messages can be sent at all.
  [[nodiscard]] bool take(std::size_t bytes) {
    auto taken = taken_.load(std::memory_order_relaxed);
    do {
      if (!fits(taken, bytes))
        return false;
    } while (!taken_.compare_exchange_weak(taken, taken + bytes));
    return true;
  }

  void give_back(std::size_t bytes) {
    auto before = taken_.fetch_sub(bytes);
    TROUPE_ASSERT(before >= bytes);
  }

  /// Returns true if `take` would succeed now.
  [[nodiscard]] bool has(std::size_t bytes) const { return fits(taken_.load(), bytes); }

private:
  [[nodiscard]] bool fits(std::size_t taken, std::size_t bytes) const {
    return taken == 0 || (bytes <= bytes_max_ && taken <= bytes_max_ - bytes);
  }

  std::size_t bytes_max_;
  std::atomic<std::size_t> taken_ = 0;
};

} // namespace troupe::cluster
