/// `now`, `random` and `sleep` for an app's code. A simulation controls them, so that runs repeat.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include <troupe/hidden.hpp>
#include <troupe/result.hpp>

namespace troupe {

namespace detail {

/// The clock, random source and timer behind `timed`, either real or simulated.
class timing {
public:
  [[nodiscard]] virtual std::chrono::system_clock::time_point wall_time() const = 0;
  [[nodiscard]] virtual std::uint64_t random_bits() = 0;
  virtual void
  pause(std::chrono::milliseconds length, std::function<void(outcome<void>)> done)
    = 0;

protected:
  ~timing() = default;
};

/// Returns a number from 0 to `last`, each as likely as the others.
[[nodiscard]] std::uint64_t random_up_to(timing& from, std::uint64_t last);

template <class Low, class High>
[[nodiscard]] std::common_type_t<Low, High>
random_between(timing& from, Low low, High high) {
  if (std::cmp_greater(+low, +high))
    throw std::invalid_argument{"random(low, high) needs a low that is not above high"};
  const auto first = static_cast<std::uint64_t>(low);
  const auto steps = static_cast<std::uint64_t>(high) - first;
  return static_cast<std::common_type_t<Low, High>>(first + random_up_to(from, steps));
}

void block_thread(std::chrono::milliseconds length);

/// The argument of `sleep`. This temporary lives until the end of the calling statement.
class pause_length {
public:
  template <class Count, class Unit>
  pause_length(std::chrono::duration<Count, Unit> x)
      : value_{std::make_shared<const std::chrono::milliseconds>(
        std::chrono::ceil<std::chrono::milliseconds>(x))} {}

  [[nodiscard]] const auto& value() const { return value_; }

private:
  std::shared_ptr<const std::chrono::milliseconds> value_;
};

/// The result of `sleep`. If the caller discards it, the destructor blocks the thread for the
/// pause: the caller may have meant the app's own blocking `sleep`, which the member hides.
class pause_result final : public result<void> {
public:
  pause_result(std::shared_ptr<delivery<void>> from, const pause_length& length)
      : result<void>{std::move(from)}, length_{length.value()} {}
  pause_result(pause_result&&) noexcept = default;
  pause_result& operator=(pause_result&&) noexcept = default;
  ~pause_result() {
    if (const auto length = length_.lock(); length && is_kept())
      block_thread(*length);
  }

private:
  std::weak_ptr<const std::chrono::milliseconds> length_;
};

/// Whether the arguments are for a free function `sleep`. A duration alone always means the member,
/// so that `co_await sleep(...)` works in every app.
template <class File, class First, class... Rest>
concept hides_sleep = hidden::has_sleep<File, First, Rest...> && !(
  sizeof...(Rest) == 0 && std::convertible_to<First, pause_length>);

} // namespace detail

/// The base class that gives an app's services and actors their time, random numbers and pauses.
class timed {
public:
  /// The wall clock of the node. It can jump, and those of other nodes differ.
  [[nodiscard]] std::chrono::system_clock::time_point now() const {
    return timing_.wall_time();
  }

  /// Returns a number from 0 to 2^31 - 1, as the function of the C library does, which this
  /// one hides. Not for secrets.
  // NOLINTNEXTLINE(modernize-use-nodiscard): callers of that one may drop it.
  long random() const { return static_cast<long>(timing_.random_bits() >> 33U); }

  /// Returns a number from `low` to `high`, both included. Throws std::invalid_argument if
  /// `low` is larger.
  template <std::integral Low, std::integral High, class File = troupe_this_file>
    requires(!detail::hidden::has_random<File, Low, High>)
  [[nodiscard]] std::common_type_t<Low, High> random(Low low, High high) const {
    return detail::random_between(timing_, low, high);
  }
  [[nodiscard]] std::chrono::milliseconds
  random(std::chrono::milliseconds low, std::chrono::milliseconds high) const {
    return std::chrono::milliseconds{
      detail::random_between(timing_, low.count(), high.count())};
  }

  /// `co_await sleep(100ms)` pauses the method, and blocks no thread. It fails as a call does:
  /// at the deadline of the call that is being answered, and when that call is cancelled.
  /// Without `co_await` it blocks.
  [[nodiscard("without co_await, sleep blocks the thread")]] detail::pause_result
  sleep(const detail::pause_length& length) const {
    auto to = std::make_shared<detail::delivery<void>>();
    timing_.pause(*length.value(), [to](outcome<void> x) { to->deliver(std::move(x)); });
    return {to, length};
  }

  /// Internal: these call the functions that the members above hide, such as `sleep` of libc.
  template <class First, class... Rest, class File = troupe_this_file>
    requires detail::hidden::has_now<File, First, Rest...>
  static decltype(auto) now(First&& x, Rest&&... rest) {
    return detail::hidden::call_now<File>(
      std::forward<First>(x), std::forward<Rest>(rest)...);
  }
  template <class First, class... Rest, class File = troupe_this_file>
    requires detail::hidden::has_random<File, First, Rest...>
  static decltype(auto) random(First&& x, Rest&&... rest) {
    return detail::hidden::call_random<File>(
      std::forward<First>(x), std::forward<Rest>(rest)...);
  }
  template <class First, class... Rest, class File = troupe_this_file>
    requires detail::hides_sleep<File, First, Rest...>
  static decltype(auto) sleep(First&& x, Rest&&... rest) {
    return detail::hidden::call_sleep<File>(
      std::forward<First>(x), std::forward<Rest>(rest)...);
  }

protected:
  /// The base classes of services and workloads call it. Not for apps.
  explicit timed(detail::timing& from) : timing_{from} {}
  ~timed() = default;

private:
  detail::timing& timing_;
};

} // namespace troupe
