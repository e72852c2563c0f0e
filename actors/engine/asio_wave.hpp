/// Decides when data loops wake each other, so that a loop wakes once for the messages of all others.
///
/// A *wave* is the loops that were woken together. It lasts until each has had a turn, or until its
/// deadline. What data loops send to each other meanwhile is held, and begins the next wave.
/// Does no I/O. Not thread-safe, except `mail_due`.
#pragma once

#include "actors/base/containers.hpp"

#include <atomic>
#include <chrono>
#include <utility>
#include <vector>

namespace troupe::actors {

class event_loop;

class wave {
public:
  using clock = std::chrono::steady_clock;

  /// How long a slow loop may delay the messages between the others.
  static constexpr auto length_max = std::chrono::milliseconds{2};

  void hold_mail_of(event_loop* receiver) {
    if (has_element(receivers_, receiver))
      return;
    receivers_.push_back(receiver);
    update_mail_due();
  }

  /// Reports the end of a loop's turn. Returns whether the loop was in the present wave.
  bool leave(event_loop* member) {
    const auto result = std::erase(members_, member) > 0;
    update_mail_due();
    return result;
  }

  /// When to call `take_receivers`; `max()` if no mail is held.
  [[nodiscard]] clock::time_point mail_due() const { return mail_due_; }

  /// Returns the loops with held mail. Call `begin` next, with those that are woken for it.
  [[nodiscard]] std::vector<event_loop*> take_receivers() {
    return std::exchange(receivers_, {});
  }

  void begin(const std::vector<event_loop*>& members, clock::time_point now) {
    members_ = members;
    deadline_ = now + length_max;
    update_mail_due();
  }

private:
  void update_mail_due() {
    if (receivers_.empty())
      mail_due_ = clock::time_point::max();
    else
      mail_due_ = members_.empty() ? clock::time_point::min() : deadline_;
  }

  std::vector<event_loop*> members_; // They have not finished their turn.
  std::vector<event_loop*> receivers_;
  clock::time_point deadline_;
  std::atomic<clock::time_point> mail_due_ = clock::time_point::max();
};

} // namespace troupe::actors
