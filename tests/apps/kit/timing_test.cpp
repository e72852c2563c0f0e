#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <random>
#include <stdexcept>

#include <doctest/doctest.h>
#include <troupe/timing.hpp>

namespace troupe {
namespace {

class dice final : detail::timing, public timed {
public:
  dice() : timed{static_cast<detail::timing&>(*this)} {}

private:
  [[nodiscard]] std::chrono::system_clock::time_point wall_time() const override {
    return {};
  }
  std::uint64_t random_bits() override { return bits_(); }
  void pause(std::chrono::milliseconds, std::function<void(outcome<void>)>) override {}

  std::mt19937_64
    bits_; // NOLINT(cert-msc32-c,cert-msc51-cpp): the same numbers each time.
};

} // namespace

TEST_CASE("random: all numbers of a range are equally likely") {
  const auto from = dice{};
  auto counts = std::map<int, int>{};
  for (auto i = 0; i < 5000; ++i)
    ++counts[from.random(-2, 2)];
  CHECK(counts.size() == 5);
  for (auto x = -2; x <= 2; ++x)
    CHECK(counts[x] == doctest::Approx(1000).epsilon(0.1));
}

TEST_CASE("random: a range has one number, or all, but not none") {
  using limits = std::numeric_limits<std::int64_t>;
  const auto from = dice{};
  CHECK(from.random(7, 7U) == 7);
  const auto first = from.random(limits::min(), limits::max());
  CHECK(first != from.random(limits::min(), limits::max()));
  CHECK_THROWS_AS(static_cast<void>(from.random(0U, -1)), std::invalid_argument);
}

TEST_CASE("random: without arguments it has the range of the C library") {
  const auto from = dice{};
  auto largest = 0L;
  for (auto i = 0; i < 100; ++i)
    largest = std::max(largest, from.random());
  CHECK(largest >= 1L << 30);
  CHECK(largest < 1L << 31);
}

} // namespace troupe
