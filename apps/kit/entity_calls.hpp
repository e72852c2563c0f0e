/// The calls that the method of an entity makes. Each is sent when the method pauses or ends,
/// because `later` may store it instead.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <troupe/service.hpp>

namespace troupe::apps {

class entity_calls : public std::enable_shared_from_this<entity_calls> {
public:
  /// @param mark Attached to the calls, to detect calls back to the entity.
  /// @param after Called after each callback into the app's code.
  entity_calls(detail::host& host, std::string mark, std::function<void()> after)
      : host_{host}, mark_{std::move(mark)}, after_{std::move(after)} {}

  std::uint64_t add(detail::outgoing_call what, detail::caller::reply done);
  void cancel(std::uint64_t call);

  /// Returns a call that will not be sent now; none if it was sent already.
  [[nodiscard]] std::optional<detail::outgoing_call> take(std::uint64_t call);

  /// For a method that has ended: the mistake, if it has left a call that needs `later`.
  [[nodiscard]] std::optional<std::string> forgotten() const;

  /// Sends the calls. Call it when the app's code has returned.
  void send();

  /// Returns a callback that continues the app's code with `done`, and then sends the calls
  /// that it has made.
  template <class T>
  [[nodiscard]] std::function<void(T)> resuming(std::function<void(T)> done) {
    return [self = shared_from_this(), done = std::move(done)](T x) {
      done(std::move(x));
      self->send();
      self->after_();
    };
  }

private:
  struct made_call {
    detail::outgoing_call what;
    detail::caller::reply done;
  };

  detail::host& host_;
  std::string mark_;
  std::function<void()> after_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, made_call> made_; // Not sent yet.
  std::map<std::uint64_t, std::uint64_t>
    sent_; // The numbers that the host has given them.
};

} // namespace troupe::apps
