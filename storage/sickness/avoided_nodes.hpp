/// The sick nodes whose providers callers on this node should avoid. A node has one, as a
/// `std::shared_ptr` in its locator. Thread-safe.
#pragma once

#include "actors/base/ids.hpp"

#include <mutex>
#include <set>
#include <utility>

namespace troupe::sickness {

class avoided_nodes {
public:
  void set(std::set<node_id> x) {
    const auto guard = std::lock_guard{mutex_};
    all_ = std::move(x);
  }

  [[nodiscard]] std::set<node_id> all() const {
    const auto guard = std::lock_guard{mutex_};
    return all_;
  }

private:
  mutable std::mutex mutex_;
  std::set<node_id> all_;
};

} // namespace troupe::sickness
