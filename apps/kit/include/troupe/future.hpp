/// A result that another thread delivers, for libraries with callbacks and pools of threads.
///
///     auto text = troupe::future<std::string>{*this};
///     pool.post([done = text.promise()] { done.deliver(render()); });
///     reply.set_text(co_await text);
///
/// The method goes on in the actor of its service. The future fails at the deadline of the call
/// that is being answered, when that call is cancelled, and when the last copy of the promise
/// is destroyed without a delivery.
///
/// A simulation stops its time for up to two real seconds to wait for another thread. What that
/// thread delivers later does not arrive.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include <troupe/service.hpp>

namespace troupe {

namespace detail {

/// Passes one outcome to a result in an actor. Thread-safe.
template <class T>
class handover {
public:
  handover(host& to, const expectation& terms, std::shared_ptr<delivery<T>> result)
      : wake_{to.expect(
        terms, [box = box_, waiting = std::move(result)](const outcome<void>& x) {
          if (x)
            waiting->deliver(std::move(**box));
          else
            waiting->deliver(x.why());
        })} {}
  handover(const handover&) = delete;
  handover& operator=(const handover&) = delete;
  ~handover() {
    if (!used_)
      deliver(fail(code::internal, "what had to deliver a result has ended without one"));
  }

  void deliver(outcome<T> x) {
    if (used_.exchange(true))
      return;
    box_->emplace(std::move(x));
    wake_();
  }

private:
  using box_type = std::optional<outcome<T>>;

  std::shared_ptr<box_type> box_ = std::make_shared<box_type>();
  std::function<void()> wake_;
  std::atomic<bool> used_ = false;
};

} // namespace detail

/// Completes a `future` with a value or a failure; only the first delivery counts. Can be copied,
/// and used in any thread at any time, even after the service has ended.
template <class T>
class promise {
public:
  /// `future::promise` creates it. Not for apps.
  explicit promise(std::shared_ptr<detail::handover<T>> to) : to_{std::move(to)} {}

  /// Completes the future with a value, with success if `T` is void, or with a failure.
  void deliver(detail::value_of<T> value) const requires(!std::is_void_v<T>) {
    pass(std::move(value));
  }
  void deliver() const requires std::is_void_v<T> { pass({}); }
  void deliver(failure why) const { pass(std::move(why)); }

private:
  void pass(outcome<T> x) const {
    if (to_)
      to_->deliver(std::move(x));
  }

  std::shared_ptr<detail::handover<T>> to_;
};

/// The side that a method of the service `owner` awaits. Give `promise()` to the other thread.
template <class T>
class future final : public result<T> {
public:
  /// `within` shortens the wait. If no call is being answered, the default is 10 s.
  explicit future(service& owner, std::optional<std::chrono::milliseconds> within = {})
      : future{owner, within, std::make_shared<detail::delivery<T>>()} {}

  /// Returns the promise that completes this future. A second call throws std::logic_error.
  [[nodiscard]] troupe::promise<T> promise() {
    if (!from_)
      throw std::logic_error{"a future has one promise; copy that"};
    return troupe::promise<T>{std::move(from_)};
  }

private:
  future(
    service& owner, std::optional<std::chrono::milliseconds> within,
    const std::shared_ptr<detail::delivery<T>>& to)
      : result<T>{to}, from_{std::make_shared<detail::handover<T>>(
                         detail::host_of(owner), detail::expectation{within, true}, to)} {
  }

  std::shared_ptr<detail::handover<T>> from_;
};

} // namespace troupe
