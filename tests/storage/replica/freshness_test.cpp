#include "storage/replica/freshness.hpp"

#include <chrono>
#include <cstdint>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace std::chrono_literals;

namespace {

constexpr auto beat_interval = duration{100ms};

time_point at(duration x) { return time_point{1h + x}; }

/// A Beat. The master had the acknowledgement of round `heard` when it began this round, and
/// knows by now that a majority has acknowledged round `confirmed`.
beat round(
  std::uint64_t number, std::uint64_t commit, std::uint64_t heard,
  std::uint64_t confirmed) {
  return {number, lsn{commit}, lsn{0}, false, heard, confirmed};
}

/// A slave that has acknowledged rounds 1 to 3 of epoch 1, one each 100 ms. Round 2 covers
/// everything up to record 20, and is confirmed by round 3.
struct freshness_fixture {
  freshness age;

  freshness_fixture() {
    hear(1, round(1, 10, 0, 0), 0ms);
    hear(1, round(2, 20, 1, 1), 100ms);
    hear(1, round(3, 30, 2, 2), 200ms);
  }

  void hear(std::uint64_t epoch_number, const beat& m, duration when) {
    age.acknowledges(epoch{epoch_number}, m, at(when), beat_interval);
  }
};

} // namespace

TEST_CASE_FIXTURE(
  freshness_fixture, "freshness: rows are as of the acknowledgement that a later, "
                     "confirmed round has followed") {
  CHECK(age.as_of() == time_point::min());
  age.applied_to(lsn{19});
  CHECK(age.as_of() == time_point::min());
  age.applied_to(lsn{20});
  CHECK(age.as_of() == at(0ms));
  hear(1, round(4, 40, 3, 3), 300ms);
  age.applied_to(lsn{30});
  CHECK(age.as_of() == at(100ms));
}

TEST_CASE("freshness: a round that no majority has acknowledged proves nothing") {
  auto x = freshness_fixture{};
  for (auto i = 4U; i < 50; ++i) // The master is deposed, and does not know it yet.
    x.hear(1, round(i, 30, i - 1, 2), i * 100ms - 100ms);
  x.age.applied_to(lsn{1'000});
  CHECK(x.age.as_of() == at(0ms));
}

TEST_CASE("freshness: a master that may lack earlier commits proves nothing") {
  auto x = freshness{};
  for (auto i = 1U; i < 9; ++i)
    x.acknowledges(epoch{1}, round(i, 10, 0, i - 1), at(i * 100ms), beat_interval);
  x.applied_to(lsn{1'000});
  CHECK(x.as_of() == time_point::min());
}

TEST_CASE_FIXTURE(
  freshness_fixture, "freshness: rounds of another epoch are not mixed up, and what was "
                     "proved stays true") {
  age.applied_to(lsn{20});
  hear(2, round(1, 50, 0, 0), 900ms);
  hear(2, round(2, 50, 0, 1), 1s); // Round 2 of epoch 1 was confirmed, this one is not.
  age.applied_to(lsn{1'000});
  CHECK(age.as_of() == at(0ms));
  hear(2, round(3, 50, 2, 2), 1'100ms);
  hear(2, round(4, 50, 3, 3), 1'200ms);
  age.applied_to(lsn{1'000});
  CHECK(age.as_of() == at(1s));
}

TEST_CASE_FIXTURE(
  freshness_fixture, "freshness: late and repeated Beats change nothing") {
  age.applied_to(lsn{20});
  hear(1, round(2, 20, 1, 1), 5s);
  hear(1, round(3, 30, 2, 2), 5s);
  hear(1, round(4, 40, 3, 3), 5'100ms);
  age.applied_to(lsn{1'000});
  CHECK(age.as_of() == at(100ms));
}

TEST_CASE("freshness: a slave that is far behind catches up step by step") {
  auto x = freshness{};
  constexpr auto count = std::uint64_t{10'000};
  for (auto i = std::uint64_t{1}; i <= count; ++i)
    x.acknowledges(
      epoch{1}, round(i, i, i - 1, i - 1), at(static_cast<int>(i) * 100ms),
      beat_interval);
  x.applied_to(lsn{count / 2});
  const auto half = at(static_cast<int>(count) / 2 * 100ms);
  CHECK(x.as_of() <= half);
  CHECK(x.as_of() > half - 60s); // A thirtieth of the time, or a little more.
  x.applied_to(lsn{count});
  CHECK(x.as_of() > at(static_cast<int>(count) * 100ms) - 60s);
}

TEST_CASE("freshness: many rounds at one time cost little memory and no truth") {
  auto x = freshness{};
  for (auto i = std::uint64_t{1}; i <= 100'000; ++i)
    x.acknowledges(
      epoch{1}, round(i, i, i - 1, i - 1), at(static_cast<int>(i) * 10us), beat_interval);
  x.applied_to(lsn{100'000});
  CHECK(x.as_of() <= at(1s));
  CHECK(x.as_of() > at(900ms));
}
