/// The bounded queue of messages for one `troupe::actor` of an app. It outlasts the actor's
/// restarts.
#pragma once

#include "apps/kit/service_object.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include <troupe/actor.hpp>

namespace troupe::apps {

/// Thread-safe.
class mailbox {
public:
  struct message {
    detail::actor_message what;
    call_origin from;
  };

  /// @param label Names the actor in failures.
  mailbox(std::string label, std::size_t count_max)
      : label_{std::move(label)}, count_max_{count_max} {}

  // For senders.
  [[nodiscard]] outcome<void> put(message x);

  /// Takes no more messages, and calls `done` once all are finished.
  void seal(std::function<void()> done);

  /// Refuses all messages from now on, also those that wait.
  void close(const failure& why);

  // For the actor.

  /// `wake` is called, under a lock, when there is a message after `take` has found none.
  void attach(std::function<void()> wake);
  void detach();

  /// The message takes room until `finished`.
  [[nodiscard]] std::optional<message> take();
  void finished();

private:
  void end_if_empty(std::unique_lock<std::mutex> lock);

  const std::string label_;
  const std::size_t count_max_;
  std::mutex mutex_;
  std::deque<message> waiting_;
  std::size_t running_ = 0;
  std::function<void()> wake_;
  bool awake_ = false;
  std::optional<failure> refusal_;
  std::function<void()> emptied_;
};

} // namespace troupe::apps
