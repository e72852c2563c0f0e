/// Estimates the total size of the replies that a connection waits for.
///
/// Each missing reply is expected to be as large as the largest recent one. The estimate
/// rises at once and falls slowly, so that a few small replies do not hide large ones.
#pragma once

#include <algorithm>
#include <cstddef>

namespace troupe::router::redis {

class reply_forecast {
public:
  /// `first`: expected size of a reply until one has arrived.
  explicit reply_forecast(std::size_t first) : each_{first} {}

  void asked() { ++missing_count_; }

  /// @pre at least one reply is missing.
  void answered(std::size_t bytes) {
    --missing_count_;
    saw(bytes);
  }

  /// Reports the size of a reply that nobody had to wait for.
  void saw(std::size_t bytes) { each_ = std::max(bytes, each_ - each_ / 16); }

  /// The expected size of one reply.
  [[nodiscard]] std::size_t each() const { return each_; }

  /// The expected size of all missing replies.
  [[nodiscard]] std::size_t bytes() const { return missing_count_ * each_; }

private:
  std::size_t each_;
  std::size_t missing_count_ = 0;
};

} // namespace troupe::router::redis
