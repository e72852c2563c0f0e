/// Finds the message that hangs or ends a worker (an outside gRPC server), and lets the others pass.
///
/// A *suspect* is a message that was running when a worker was lost. Each worker begins one suspect
/// at a time, which is *alone* until it ends, or its time alone is over and the worker goes on with
/// other work. If the worker is lost before that, the suspect is blamed. Other calls do not wait.
///
/// The time alone covers the time to notice a hanging worker. It is short after a first loss if the
/// method is slow by nature, because its many innocent messages would otherwise run one by one.
/// From the third loss on it has no end, which finds a message that kills late. Until then, such a
/// message keeps those that begin after it from being blamed twice.
/// Does no I/O. Not thread-safe. Cost: O(log methods).
#pragma once

#include "actors/base/time.hpp"
#include "router/calls/call.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

namespace troupe::router::grpc {

class suspect_gate {
public:
  static constexpr auto short_time_alone = duration{std::chrono::milliseconds{80}};
  static constexpr auto long_time_alone = duration{std::chrono::seconds{6}};

  /// Lets a suspect begin, or fails with `attempt_detail::no_room`. @pre `losses` > 0.
  [[nodiscard]] error enter(
    const call_id& id, const std::string& method, std::uint32_t losses, time_point now);

  /// The worker has answered any call.
  void answered(time_point now) {
    if (alone_ && now >= alone_->until)
      end_time_alone(now);
  }

  /// Report the end of each message: with the loss of the worker, or in any other way. `lost`
  /// returns `why` with the detail that says whether the message was alone, or with none if the
  /// loss does not count against it.
  [[nodiscard]] error lost(const call_id& id, const error& why);
  void ended(const call_id& id, time_point now);
  /// It was not sent, or nobody waits for it any more.
  void abandoned(const call_id& id) {
    if (alone_ && alone_->id == id)
      alone_.reset();
    late_.erase(id);
    once_lost_.erase(id);
  }

private:
  struct lone_suspect {
    call_id id;
    std::string method;
    time_point since;
    time_point until;
    bool is_doubtful
      = false; // It is not blamed, because one of `late_` may be the cause.
  };

  void end_time_alone(time_point now);

  std::optional<lone_suspect> alone_;
  std::set<call_id> late_;      // Suspects that still run after the long time alone.
  std::set<call_id> once_lost_; // Suspects with one loss that still run.
  bool has_culprit_
    = false; // The last loss was blamed on a suspect with a long time alone.
  std::set<std::string, std::less<>> slow_methods_; // Since the last loss.
};

} // namespace troupe::router::grpc
