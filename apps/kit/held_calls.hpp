/// Holds calls back until the code of the service returns, so that `later` can refuse them in a
/// service that is no entity. See `detail::may_be_stored`.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

namespace troupe::apps {

class held_calls {
public:
  /// Runs code of the service, and then sends its calls.
  template <class Code>
  void around(const Code& code) {
    ++depth_;
    try {
      code();
    } catch (...) {
      leave();
      throw;
    }
    leave();
  }

  /// Calls leave in the order in which they were made, so one that is held holds all later ones.
  [[nodiscard]] bool must_hold(bool may_be_stored) const {
    return depth_ > 0 && (may_be_stored || !held_.empty());
  }
  void hold(std::uint64_t call, std::function<void()> send) {
    held_.emplace(call, std::move(send));
  }

  /// Returns whether the call was held. Then it is never sent.
  [[nodiscard]] bool withdraw(std::uint64_t call) { return held_.erase(call) > 0; }

private:
  void leave() {
    if (--depth_ > 0)
      return;
    while (!held_.empty())
      held_.extract(held_.begin()).mapped()();
  }

  int depth_ = 0;
  std::map<std::uint64_t, std::function<void()>> held_;
};

} // namespace troupe::apps
