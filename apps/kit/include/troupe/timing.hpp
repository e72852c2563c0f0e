/// Time, random numbers and pauses, which a simulation controls.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include <troupe/result.hpp>

namespace troupe {

namespace detail {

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

unsigned block_thread(unsigned seconds);

} // namespace detail

/// A base of services, entities and actors.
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
  template <std::integral Low, std::integral High>
  [[nodiscard]] std::common_type_t<Low, High> random(Low low, High high) const {
    if (std::cmp_greater(+low, +high))
      throw std::invalid_argument{"random(low, high) needs a low that is not above high"};
    const auto first = static_cast<std::uint64_t>(low);
    const auto steps = static_cast<std::uint64_t>(high) - first;
    return static_cast<std::common_type_t<Low, High>>(
      first + detail::random_up_to(timing_, steps));
  }
  [[nodiscard]] std::chrono::milliseconds
  random(std::chrono::milliseconds low, std::chrono::milliseconds high) const {
    return std::chrono::milliseconds{random(low.count(), high.count())};
  }

  /// `co_await sleep(100ms)` pauses the method, and blocks no thread. It fails as a call does:
  /// at the deadline of the call that is being answered, and when that call is cancelled.
  [[nodiscard]] result<void> sleep(std::chrono::milliseconds length) const {
    auto to = std::make_shared<detail::delivery<void>>();
    timing_.pause(length, [to](outcome<void> x) { to->deliver(std::move(x)); });
    return result<void>{to};
  }

  /// Calls the function of the C library, which the other one hides. It blocks.
  static unsigned sleep(unsigned seconds) { return detail::block_thread(seconds); }

protected:
  explicit timed(detail::timing& from) : timing_{from} {}
  ~timed() = default;

private:
  detail::timing& timing_;
};

} // namespace troupe
