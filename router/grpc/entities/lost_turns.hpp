/// Counts how often each call was under way at a worker whose stream broke. One of those calls may
/// have killed the worker. Forgets all when it is full. Not thread-safe.
#pragma once

#include "actors/base/containers.hpp"
#include "router/calls/call.hpp"

#include <cstddef>
#include <map>

namespace troupe::router::grpc {

class lost_turns {
public:
  void add(const call_id& x) {
    if (counts_.size() >= calls_max)
      counts_.clear();
    ++counts_[x];
  }
  void forget(const call_id& x) { counts_.erase(x); }

  [[nodiscard]] int count(const call_id& x) const { return find_or(counts_, x); }

private:
  static constexpr auto calls_max = std::size_t{10'000};

  std::map<call_id, int> counts_;
};

} // namespace troupe::router::grpc
