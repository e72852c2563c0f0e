/// Decides how many pieces of a transfer may be under way at once.
///
/// The window begins with one piece, and doubles in each round trip while answers are about as fast
/// as the fastest so far. Slower answers show that pieces wait in a queue of the network or of a
/// disk. More pieces would then only delay other messages, so the window shrinks.
/// Does no I/O and is not thread-safe.
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

namespace troupe::storage {

class transfer_window {
public:
  explicit transfer_window(std::size_t count_max)
      : halves_max_{2 * std::max<std::size_t>(count_max, 1)} {}

  /// The number of pieces that may be under way; at least 1.
  [[nodiscard]] std::size_t size() const { return halves_ / 2; }

  /// Reports how long an answer took. A piece that is smaller than usual is no measure for others.
  void answered(duration took, bool has_full_size) {
    constexpr auto jitter = std::chrono::milliseconds{10};
    if (has_full_size)
      fastest_ = std::min(took, fastest_.value_or(took));
    if (!fastest_ || took <= *fastest_ + *fastest_ / 2 + jitter)
      halves_ = std::min(halves_ + 2, halves_max_);
    else
      halves_ = std::max<std::size_t>(halves_ - 1, 2);
  }

  /// Reports that a piece was lost or refused. The path may have changed, so its time is forgotten.
  void lost() {
    halves_ = 2;
    fastest_.reset();
  }

private:
  std::size_t halves_max_;
  std::size_t halves_ = 2; // The window, in half pieces.
  std::optional<duration> fastest_;
};

} // namespace troupe::storage
