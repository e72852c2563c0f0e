/// Internal: tells a running flow (troupe/flow.hpp) that its code has a bug. That pauses the flow,
/// even if the code goes on to handle the error.
#pragma once

#include <string_view>

namespace troupe::detail {

class flow_guard {
public:
  /// The code has thrown an exception, or has misused a result.
  virtual void found_bug(std::string_view what) = 0;
  /// The code does what only a local step may do. `what` is a phrase such as "uses the state".
  virtual void found_effect(std::string_view what) = 0;

protected:
  ~flow_guard() = default;
};

/// Not null while the thread runs the function of a flow, outside of its local steps.
inline constinit thread_local flow_guard* running_flow = nullptr;

/// Returns whether the function of a flow runs, and then pauses the flow because it does `what`.
inline bool refused_in_flow(std::string_view what) {
  if (running_flow == nullptr) [[likely]]
    return false;
  running_flow->found_effect(what);
  return true;
}

} // namespace troupe::detail
