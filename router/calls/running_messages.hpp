/// Counts the messages that one provider runs, to keep the limit `at_once` of each method. A
/// `method` is an index into the provider's methods. Does no I/O. Not thread-safe. Cost: O(1).
#pragma once

#include "actors/base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::router {

class running_messages {
public:
  explicit running_messages(std::size_t method_count = 0) : methods_(method_count) {}

  /// 0: no limit. A lower limit lets the running messages end.
  void limit_is(std::size_t method, std::uint32_t at_once) {
    methods_[method].at_once = at_once;
  }
  [[nodiscard]] std::uint32_t limit(std::size_t method) const {
    return methods_[method].at_once;
  }

  [[nodiscard]] bool has_room(std::size_t method) const {
    const auto& x = methods_[method];
    return x.at_once == 0 || x.count < x.at_once;
  }

  void began(std::size_t method, time_point deadline) {
    ++methods_[method].count;
    last_deadline_ = std::max(last_deadline_, deadline);
  }
  void ended(std::size_t method) { --methods_[method].count; }

  /// No message has a later deadline.
  [[nodiscard]] time_point last_deadline() const { return last_deadline_; }

private:
  struct tally {
    std::uint32_t at_once = 0;
    std::uint32_t count = 0;
  };

  std::vector<tally> methods_;
  time_point last_deadline_{};
};

} // namespace troupe::router
