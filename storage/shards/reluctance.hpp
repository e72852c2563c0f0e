/// The reasons why this node should be master of nothing, such as a wrong clock.
///
/// While one stands, the node's replicas are *reluctant*: they leave the mastership to any
/// replica that is not. They notice a change with their next Beat. Thread-safe.
#pragma once

#include "actors/parts/locator.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace troupe::storage {

class reluctance {
public:
  void set(const std::string& reason, bool stands) {
    const auto guard = std::lock_guard{mutex_};
    if (stands)
      reasons_.insert(reason);
    else
      reasons_.erase(reason);
    any_ = !reasons_.empty();
  }

  [[nodiscard]] bool any() const { return any_.load(std::memory_order_relaxed); }

private:
  std::mutex mutex_;
  std::set<std::string> reasons_;
  std::atomic<bool> any_ = false;
};

/// Returns that of the node that `values` belongs to, never null.
[[nodiscard]] inline std::shared_ptr<reluctance> reluctance_of(parts::locator& values) {
  static auto creation = std::mutex{};
  const auto guard = std::lock_guard{creation};
  auto result = values.get<std::shared_ptr<reluctance>>();
  if (!result) {
    result = std::make_shared<reluctance>();
    values.put(result);
  }
  return result;
}

} // namespace troupe::storage
