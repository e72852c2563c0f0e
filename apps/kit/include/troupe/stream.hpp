/// A server-streaming reply, as seen by the method that produces it (the provider) and its reader.
///
/// The provider is a coroutine. `co_yield` waits until the reader can accept more messages:
///
///     troupe::stream<Tick> Count(const Request& request) override {
///       for (auto i = 0; i < request.count(); ++i)
///         co_yield tick(i);
///     }
///
/// `co_yield troupe::fail(...)` ends the stream with a failure, and so does a failed `co_await`.
/// When the reader closes the stream, the coroutine is destroyed. A method may also return a
/// failure, or a stream that it got elsewhere.
///
///     auto ticks = counter_.Count(request);
///     while (const auto tick = co_await ticks.next())
///       use(*tick);
///
/// Not thread-safe. For entities (persistent service objects), see docs/services/streams.md.
#pragma once

#include <coroutine>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <troupe/result.hpp>

namespace troupe {

namespace detail {

/// Produces the messages of a stream. Destroying the source cancels the stream.
template <class T>
class stream_source {
public:
  stream_source() = default;
  stream_source(const stream_source&) = delete;
  stream_source& operator=(const stream_source&) = delete;
  virtual ~stream_source() = default;

  [[nodiscard]] virtual result<std::optional<T>> next() = 0;

  /// Keeps `x` for as long as code of the stream may run.
  virtual void keep(const std::shared_ptr<const void>& /*x*/) {}
};

[[nodiscard]] inline failure stream_closed() {
  return fail(code::cancelled, "the reader has closed the stream");
}

[[nodiscard]] inline failure stream_read_twice() {
  return fail(
    code::invalid_argument,
    "a stream has one reader; await each 'next' before the next one");
}

/// What a coroutine that yields messages shares with its reader.
template <class T>
struct yielded {
  std::optional<T> message;                           ///< Yielded, but not yet read.
  std::optional<outcome<void>> end;                   ///< Set when the stream has ended.
  std::shared_ptr<delivery<std::optional<T>>> wanted; ///< A `next` that waits.
  std::unique_ptr<frame> paused; ///< Set while it waits in `co_yield`.
  bool closed = false;           ///< The reader has gone.
  std::shared_ptr<const void> kept;

  /// Returns the message, or else the stream's end or failure. @pre there is a message, or an end.
  [[nodiscard]] outcome<std::optional<T>> take() {
    if (message || *end)
      return std::exchange(message, std::nullopt);
    return end->why();
  }

  /// Completes the waiting `next`, if there is one.
  void offer() {
    if (const auto to = std::exchange(wanted, nullptr))
      to->deliver(take());
  }

  void finish(outcome<void> how) {
    if (end)
      return;
    end.emplace(std::move(how));
    offer();
  }

  void deliver(failure why) { finish(std::move(why)); }
};

template <class T>
class coroutine_source final : public stream_source<T> {
public:
  explicit coroutine_source(std::shared_ptr<yielded<T>> from) : from_{std::move(from)} {}

  // A coroutine that waits in `co_await` stays until the wait is over, because what it waits for
  // may use its variables.
  ~coroutine_source() override {
    from_->closed = true;
    from_->paused.reset();
    from_->finish(stream_closed());
  }

  [[nodiscard]] result<std::optional<T>> next() override {
    const auto from = from_;
    if (from->wanted)
      return stream_read_twice();
    if (!from->message)
      if (const auto paused = std::move(from->paused))
        paused->resume();
    if (from->message || from->end)
      return from->take();
    from->wanted = std::make_shared<delivery<std::optional<T>>>();
    return result<std::optional<T>>{from->wanted};
  }

  void keep(const std::shared_ptr<const void>& x) override { from_->kept = x; }

private:
  std::shared_ptr<yielded<T>> from_;
};

template <class T>
class yield_awaiter {
public:
  explicit yield_awaiter(std::optional<failure> why) : why_{std::move(why)} {}

  [[nodiscard]] bool await_ready() const { return false; }

  // The reader may resume or destroy the frame, which this object is a part of.
  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> who) {
    check_layout(who);
    const auto to = who.promise().to;
    if (auto why = std::move(why_); why || to->closed) {
      who.destroy();
      to->finish(why.value_or(stream_closed()));
    } else {
      to->paused = std::make_unique<frame>(who);
      to->offer();
    }
  }

  void await_resume() const {}

private:
  std::optional<failure> why_;
};

/// Ends the coroutine instead of waiting if its reader has gone, even if it ignores failures.
template <class Awaiter>
class unless_closed {
public:
  unless_closed(Awaiter inner, bool closed) : inner_{std::move(inner)}, closed_{closed} {}

  [[nodiscard]] bool await_ready() { return !closed_ && inner_.await_ready(); }

  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> who) {
    if (closed_)
      who.destroy();
    else
      inner_.await_suspend(who);
  }

  decltype(auto) await_resume() { return inner_.await_resume(); }

private:
  Awaiter inner_;
  bool closed_;
};

template <class X>
[[nodiscard]] auto awaiter_of(X&& x) {
  if constexpr (requires { std::forward<X>(x).operator co_await(); })
    return std::forward<X>(x).operator co_await();
  else if constexpr (requires { operator co_await(std::forward<X>(x)); })
    return operator co_await(std::forward<X>(x));
  else
    return std::forward<X>(x);
}

} // namespace detail

/// The reader's handle of a stream, and the return type of the coroutine that produces it.
template <class T>
class [[nodiscard]] stream {
public:
  struct promise_type;  ///< Lets a coroutine return a stream. Not for apps.
  using value_type = T; ///< The type of the messages.

  /// A stream that fails at once.
  stream(failure why) : why_{std::move(why)} {}
  /// A stream of the messages that `from` produces. Not for apps.
  explicit stream(std::unique_ptr<detail::stream_source<T>> from)
      : from_{std::move(from)} {}

  stream(stream&&) noexcept = default;
  stream& operator=(stream&&) noexcept = default;

  /// The next message; none after the last one. If the stream has failed, the failure comes after
  /// the messages that have arrived.
  [[nodiscard]] result<std::optional<T>> next() {
    if (from_)
      return from_->next();
    return why_.value_or(detail::stream_closed());
  }

  /// Tells the provider that no more messages are wanted, as the destructor does. A `next` that
  /// waits fails with `code::cancelled`.
  void close() { from_.reset(); }

  /// Keeps `x` alive while code of the stream may run. Not for apps.
  void keep(const std::shared_ptr<const void>& x) {
    if (from_)
      from_->keep(x);
  }

private:
  std::unique_ptr<detail::stream_source<T>> from_;
  std::optional<failure> why_;
};

/// Internal: the state of a coroutine that returns a stream.
template <class T>
struct stream<T>::promise_type {
  std::shared_ptr<detail::yielded<T>> to = std::make_shared<detail::yielded<T>>();
  const promise_type* itself = this; // See `check_layout`.

  stream get_return_object() {
    return stream{std::make_unique<detail::coroutine_source<T>>(to)};
  }
  std::suspend_never initial_suspend() noexcept { return {}; }
  std::suspend_never final_suspend() noexcept { return {}; }
  void return_void() { to->finish({}); }
  void unhandled_exception() { to->finish(detail::thrown_failure()); }

  detail::yield_awaiter<T> yield_value(T message) {
    if (!to->closed)
      to->message.emplace(std::move(message));
    return detail::yield_awaiter<T>{std::nullopt};
  }
  detail::yield_awaiter<T> yield_value(const failure& why) {
    return detail::yield_awaiter<T>{why};
  }

  template <class X>
  auto await_transform(X&& x) {
    return detail::unless_closed{detail::awaiter_of(std::forward<X>(x)), to->closed};
  }
};

namespace detail {

/// Passes each message of a stream through a function.
template <class To, class From>
class converted_source final : public stream_source<To> {
public:
  using function = outcome<std::optional<To>> (*)(const From&);

  converted_source(stream<From> from, function convert)
      : from_{std::move(from)}, convert_{convert} {}

  [[nodiscard]] result<std::optional<To>> next() override {
    auto to = std::make_shared<delivery<std::optional<To>>>();
    from_.next().then([to, convert = convert_](const outcome<std::optional<From>>& x) {
      if (!x)
        to->deliver(x.why());
      else if (*x)
        to->deliver(convert(**x));
      else
        to->deliver(std::optional<To>{});
    });
    return result<std::optional<To>>{to};
  }

  void keep(const std::shared_ptr<const void>& x) override {
    kept_ = x;
    from_.keep(x);
  }

private:
  std::shared_ptr<const void> kept_;
  stream<From> from_;
  function convert_;
};

template <class Reply>
[[nodiscard]] stream<std::string> serialized(stream<Reply> x) {
  return stream<std::string>{std::make_unique<converted_source<std::string, Reply>>(
    std::move(x), [](const Reply& each) -> outcome<std::optional<std::string>> {
      return std::optional{each.SerializeAsString()};
    })};
}

template <class Reply>
[[nodiscard]] stream<Reply> parsed(stream<std::string> x) {
  return stream<Reply>{std::make_unique<converted_source<Reply, std::string>>(
    std::move(x), [](const std::string& each) -> outcome<std::optional<Reply>> {
      if (auto reply = Reply{}; reply.ParseFromString(each))
        return std::optional{std::move(reply)};
      return fail(
        code::internal, "a message of the stream has another type than expected");
    })};
}

} // namespace detail

} // namespace troupe
