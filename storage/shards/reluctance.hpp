/// The reasons why this node should not lead any shard, such as a wrong clock.
///
/// While any reason is set, the node's replicas are *reluctant*: they leave leadership to any
/// replica that is not. They notice a change with their next heartbeat. Thread-safe.
#pragma once

#include "actors/base/text.hpp"
#include "actors/parts/locator.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace troupe::storage {

class reluctance {
public:
  /// Adds `reason` if `stands` is true, or else removes it.
  void set(const std::string& reason, bool stands) {
    const auto guard = std::lock_guard{mutex_};
    if (stands)
      reasons_.insert(reason);
    else
      reasons_.erase(reason);
    any_ = !reasons_.empty();
  }

  [[nodiscard]] bool any() const { return any_.load(std::memory_order_relaxed); }

  /// Returns the reasons as one text, for people.
  [[nodiscard]] std::string causes() const {
    const auto guard = std::lock_guard{mutex_};
    return join(reasons_, ", ");
  }

private:
  mutable std::mutex mutex_;
  std::set<std::string> reasons_;
  std::atomic<bool> any_ = false;
};

/// Returns the node's instance from its shared objects `values`. Creates it on first use.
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
