/// `result<T>`, which service methods return: a reply or a failure, available now or later.
///
///     troupe::result<Reply> Buy(const Request& request) override {
///       if (request.count() == 0)
///         return troupe::fail(troupe::code::invalid_argument, "buy at least one");
///       return Reply{};
///     }
///
/// A method that calls others is a coroutine. `co_await` gives the reply. If the call has
/// failed, the method ends there, and fails in the same way:
///
///     troupe::result<Reply> Buy(const Request& request) override {
///       auto price = co_await prices_.Get(request.item());
///       co_return reply_for(price);
///     }
///
/// To handle the failure, await an `outcome`:
///
///     auto price = co_await troupe::outcome_of(prices_.Get(request.item()));
///     if (!price)
///       log().warning("no price", "why", price.why().why);
///
/// A helper without a reply returns `result<void>`. C++ allows no value after its `co_return`,
/// so it fails with `co_await troupe::fail(...)`.
///
/// Everything happens in the actor of the service, so nothing here is thread-safe.
#pragma once

#include <coroutine>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include <troupe/failure.hpp>
#include <troupe/flow_guard.hpp>

namespace troupe {

/// A reply or a failure.
template <class T>
class outcome {
public:
  /// A reply and a failure both convert to an outcome.
  outcome(T value) : what_{std::in_place_index<0>, std::move(value)} {}
  outcome(failure why) : what_{std::in_place_index<1>, std::move(why)} {}

  /// Returns true for a reply, and false for a failure.
  [[nodiscard]] explicit operator bool() const { return what_.index() == 0; }

  /// Gives the reply.
  /// @pre it is a reply.
  [[nodiscard]] T& operator*() { return std::get<0>(what_); }
  [[nodiscard]] const T& operator*() const { return std::get<0>(what_); }
  [[nodiscard]] T* operator->() { return &**this; }
  [[nodiscard]] const T* operator->() const { return &**this; }

  /// Gives the failure.
  /// @pre it is a failure.
  [[nodiscard]] const failure& why() const { return std::get<1>(what_); }

private:
  std::variant<T, failure> what_;
};

/// Success or a failure.
template <>
class outcome<void> {
public:
  /// Without an argument, the outcome is a success.
  outcome() = default;
  outcome(failure why) : why_{std::move(why)} {}

  /// Returns true for success, and false for a failure.
  [[nodiscard]] explicit operator bool() const { return !why_; }

  /// Gives the failure.
  /// @pre it is a failure.
  [[nodiscard]] const failure& why() const { return why_.value(); }

private:
  std::optional<failure> why_;
};

namespace detail {

/// For a `static_assert` that fails only if its template is used.
template <class...>
inline constexpr auto never = false;

/// `T` as the type of a parameter, which cannot be void.
template <class T>
using value_of = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

class canceller {
public:
  /// Cancels the call with this number, unless it has ended.
  virtual void cancel(std::uint64_t call) = 0;

protected:
  ~canceller() = default;
};

/// The shared state of a result. `deliver` and `receive` may be called in either order. If the
/// producer disappears without delivering, the receiver is destroyed without being called.
template <class T>
class delivery {
public:
  using receiver = std::function<void(outcome<T>)>;

  void deliver(outcome<T> x) {
    if (auto to = std::exchange(to_, nullptr))
      to(std::move(x));
    else
      what_.emplace(std::move(x));
  }

  void receive(receiver to) {
    if (auto x = std::exchange(what_, std::nullopt))
      to(std::move(*x));
    else
      to_ = std::move(to);
  }

  [[nodiscard]] const std::optional<outcome<T>>& what() const { return what_; }
  [[nodiscard]] bool is_awaited() const { return to_ != nullptr; }

  /// Makes `cancel` call `by.cancel(call)`.
  void cancel_with(canceller& by, std::uint64_t call) {
    by_ = &by;
    call_ = call;
  }
  void cancel() {
    if (by_ != nullptr)
      by_->cancel(call_);
  }
  [[nodiscard]] std::uint64_t call() const { return call_; }

private:
  canceller* by_ = nullptr; // Null: there is nothing to cancel.
  std::uint64_t call_ = 0;
  std::optional<outcome<T>> what_;
  receiver to_;
};

/// Owns a suspended coroutine.
class frame {
public:
  explicit frame(std::coroutine_handle<> what) : what_{what} {}
  frame(const frame&) = delete;
  frame& operator=(const frame&) = delete;
  ~frame() {
    if (what_)
      what_.destroy();
  }

  void resume() { std::exchange(what_, nullptr).resume(); }

private:
  std::coroutine_handle<> what_;
};

/// What `co_return` does.
template <class T>
struct returns {
  std::shared_ptr<delivery<T>> to = std::make_shared<delivery<T>>();

  void return_value(T value) { to->deliver(std::move(value)); }
  void return_value(failure why) { to->deliver(std::move(why)); }
  void return_value(outcome<T> x) { to->deliver(std::move(x)); }
};

template <>
struct returns<void> {
  std::shared_ptr<delivery<void>> to = std::make_shared<delivery<void>>();

  void return_void() const { to->deliver({}); }
};

/// The failure for a bug in the app's code.
[[nodiscard]] inline failure bug_failure(const char* what) {
  if (running_flow != nullptr)
    running_flow->found_bug(what);
  return {std::string{code::internal}, what, true};
}

/// The failure for the exception that is being handled.
[[nodiscard]] inline failure thrown_failure() {
  try {
    throw;
  } catch (const std::exception& x) {
    return bug_failure(x.what());
  } catch (...) {
    return bug_failure("the method threw an exception");
  }
}

} // namespace detail

/// A move-only future of an `outcome<T>`. Consume it once: with `co_await`, `then` or `take`.
template <class T>
class [[nodiscard]] result {
public:
  struct promise_type;  ///< Lets a coroutine return a result. Not for apps.
  using value_type = T; ///< The type of the reply.

  /// A reply, a failure and an outcome convert to a result that is known at once. A
  /// `result<void>` succeeds with `return {};`.
  result() requires std::is_void_v<T> : result{outcome<T>{}} {}
  result(detail::value_of<T> value) requires(!std::is_void_v<T>)
      : result{outcome<T>{std::move(value)}} {}
  result(failure why) : result{outcome<T>{std::move(why)}} {}
  result(outcome<T> x) : from_{std::make_shared<detail::delivery<T>>()} {
    from_->deliver(std::move(x));
  }

  /// A result that `from` will deliver. Not for apps.
  explicit result(std::shared_ptr<detail::delivery<T>> from) : from_{std::move(from)} {}

  result(result&&) noexcept = default;
  result& operator=(result&&) noexcept = default;

  /// Calls `done` with the outcome: at once if it is known, and later otherwise.
  /// @pre nothing else waits for this result.
  void then(std::function<void(outcome<T>)> done) && {
    std::exchange(from_, nullptr)->receive(std::move(done));
  }

  /// Ends the call with `code::cancelled`, if it is in progress. The cancellation propagates to the
  /// called service and to its nested calls. The method may have been executed.
  /// @pre nothing waits for this result yet, and the client still exists.
  void cancel() {
    if (from_)
      from_->cancel();
  }

  /// The number of the call that this is the result of; 0 if there is none, or if it was awaited.
  [[nodiscard]] std::uint64_t call() const { return from_ ? from_->call() : 0; }

  /// The outcome if it is known, otherwise null.
  [[nodiscard]] const outcome<T>* now() const {
    return from_->what() ? &*from_->what() : nullptr;
  }

  /// Moves this result out. A second call returns a failed result.
  [[nodiscard]] result once() {
    if (from_)
      return result{std::move(from_)};
    return detail::bug_failure(
      "a result is awaited twice; keep what the first co_await gives in a variable");
  }

  /// Moves the outcome out.
  /// @pre `now()` is not null.
  [[nodiscard]] outcome<T> take() && {
    auto got = std::optional<outcome<T>>{};
    std::move(*this).then([&](outcome<T> x) { got.emplace(std::move(x)); });
    return std::move(*got);
  }

protected:
  /// False once it was awaited or moved. Not for apps.
  [[nodiscard]] bool is_kept() const { return from_ != nullptr; }

private:
  std::shared_ptr<detail::delivery<T>> from_;
};

/// Internal: the state of a coroutine that returns a result.
template <class T>
struct result<T>::promise_type : detail::returns<T> {
  const promise_type* itself = this; // See `check_layout`.

  result get_return_object() { return result{this->to}; }
  std::suspend_never initial_suspend() noexcept { return {}; }
  std::suspend_never final_suspend() noexcept { return {}; }

  /// As when a method that is no coroutine throws: the call fails.
  void unhandled_exception() { this->to->deliver(detail::thrown_failure()); }
};

namespace detail {

/// Ends the program before it writes to wrong memory. g++ 12.2 miscompiles a coroutine that has
/// `co_await` in the condition of an `if` or a loop, and no variable in its outermost block (GCC
/// bug 106188): its handle leads to a promise that is not there.
template <class Promise>
void check_layout(std::coroutine_handle<Promise> who) {
  if (who.promise().itself == &who.promise())
    return;
  std::fputs(
    "troupe: this compiler has a bug: it miscompiles `if (co_await ...)` in a method without "
    "variables. Put the result into a variable first, and test that.\n",
    stderr);
  std::abort();
}

/// Waits for an outcome.
template <class T>
class outcome_awaiter {
public:
  explicit outcome_awaiter(result<T> from) : from_{std::move(from)} {}

  [[nodiscard]] bool await_ready() const { return from_.now() != nullptr; }

  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> who) {
    check_layout(who);
    auto waiting = std::make_shared<frame>(who);
    std::move(from_).then([this, waiting](outcome<T> x) {
      got_.emplace(std::move(x));
      waiting->resume();
    });
  }

  outcome<T> await_resume() {
    if (!got_)
      std::move(from_).then([this](outcome<T> x) { got_.emplace(std::move(x)); });
    return std::move(*got_);
  }

private:
  result<T> from_;
  std::optional<outcome<T>> got_;
};

/// Waits for a reply. A failure ends the coroutine, which then fails in the same way.
template <class T>
class reply_awaiter {
public:
  explicit reply_awaiter(result<T> from) : from_{std::move(from)} {}

  [[nodiscard]] bool await_ready() const {
    return from_.now() != nullptr && static_cast<bool>(*from_.now());
  }

  // The failure may be known already. Then the frame, which this object is a part of, is
  // destroyed before this returns.
  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> who) {
    check_layout(who);
    auto waiting = std::make_shared<frame>(who);
    auto to = who.promise().to;
    std::move(from_).then([this, waiting, to](outcome<T> x) mutable {
      if (x) {
        got_.emplace(std::move(x));
        waiting->resume();
      } else {
        waiting.reset();
        to->deliver(x.why());
      }
    });
  }

  T await_resume() {
    if (!got_)
      std::move(from_).then([this](outcome<T> x) { got_.emplace(std::move(x)); });
    if constexpr (!std::is_void_v<T>)
      return std::move(**got_);
  }

private:
  result<T> from_;
  std::optional<outcome<T>> got_;
};

} // namespace detail

/// Awaits the reply; a failure ends the coroutine. Awaiting the same result again fails.
template <class T>
[[nodiscard]] detail::reply_awaiter<T> operator co_await(result<T>&& x) {
  return detail::reply_awaiter<T>{x.once()};
}
template <class T>
[[nodiscard]] detail::reply_awaiter<T> operator co_await(result<T>& x) {
  return detail::reply_awaiter<T>{x.once()};
}
/// Internal: explains why a const result cannot be awaited.
template <class T>
[[nodiscard]] detail::reply_awaiter<T> operator co_await(const result<T>& /*x*/) {
  static_assert(
    detail::never<T>,
    "troupe: co_await takes the reply out of a result; remove its const");
  std::abort();
}

/// Ends the coroutine, which fails in this way: `co_await troupe::fail("closed", "try later");`
[[nodiscard]] inline detail::reply_awaiter<void> operator co_await(const failure& why) {
  return detail::reply_awaiter<void>{why};
}

/// Awaiting this gives the reply or the failure.
template <class T>
[[nodiscard]] detail::outcome_awaiter<T> outcome_of(result<T>&& x) {
  return detail::outcome_awaiter<T>{x.once()};
}
template <class T>
[[nodiscard]] detail::outcome_awaiter<T> outcome_of(result<T>& x) {
  return detail::outcome_awaiter<T>{x.once()};
}

} // namespace troupe
