/// The random numbers of an app on one node.
#pragma once

#include "actors/base/random.hpp"

#include <cstdint>
#include <mutex>

namespace troupe::apps {

/// Thread-safe. It outlives the objects of the app, so one that starts again draws other numbers.
class shared_random {
public:
  explicit shared_random(std::uint64_t seed) : source_{seed} {}

  [[nodiscard]] std::uint64_t draw() {
    const auto lock = std::lock_guard{mutex_};
    return source_();
  }

private:
  std::mutex mutex_;
  random_source source_;
};

} // namespace troupe::apps
