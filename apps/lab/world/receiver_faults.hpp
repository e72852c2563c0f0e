/// Makes an app's services bad receivers of messages, as an outside API would: a method begins or
/// answers late, throws before or after its effect, or loses its reply or its node. The outbox allows
/// for all of this, so a correct app passes. These are places of `buggify`. Calls are left alone, and
/// so are entities, whose turns have no effect until they are stored.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/world/virtual_engine.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <memory>
#include <string>

namespace troupe::lab {

class receiver_faults : public noncopyable {
public:
  struct environment {
    virtual_engine* engine = nullptr; ///< Outlives this object.
    /// Is called between two steps. Empty: no process may end.
    std::function<void(const planned_fault&)> strike;
  };

  receiver_faults(environment in, random_source random);

  /// Returns `x`, a service of `node`, with these faults. @pre this object outlives the node.
  [[nodiscard]] router::service_definition
  disturbed(router::service_definition x, const std::string& node);

  /// When the last method is released that has been held so far.
  [[nodiscard]] duration held_until() const { return held_until_; }

private:
  struct receiver;

  void receive(
    const std::shared_ptr<const receiver>& by, const router::invocation& x,
    router::responder respond);
  void hold(const receiver& in, duration length, std::function<void()> release);
  [[nodiscard]] router::responder
  with_late_reply(const receiver& in, duration delay, const router::responder& respond);
  void crash_soon(const std::string& node);

  environment in_;
  random_source random_;
  duration held_until_{};
  int crash_count_ = 0;
};

} // namespace troupe::lab
