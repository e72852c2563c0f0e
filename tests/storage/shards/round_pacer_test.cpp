#include "storage/shards/round_pacer.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

struct paced_rounds {
  /// A round with one job, during which `meanwhile` records arrive.
  void run(std::size_t written, std::size_t meanwhile, duration length = 200us) {
    pacer.arrived(written);
    pacer.round_began(now);
    if (meanwhile > 0)
      pacer.arrived(meanwhile);
    now += length;
    pacer.round_ended(now);
  }

  round_pacer pacer{1ms};
  time_point now{1s};
};

} // namespace

TEST_CASE_FIXTURE(paced_rounds, "round_pacer: a lone client never waits") {
  run(1, 0);
  pacer.arrived(1);
  CHECK(pacer.timeout(now) == 0us);
}

TEST_CASE_FIXTURE(paced_rounds, "round_pacer: a round waits for the last one's clients") {
  run(3, 2);
  pacer.arrived(2);
  CHECK(pacer.timeout(now) == 400us);
  pacer.arrived(1);
  CHECK(pacer.timeout(now) == 0us);
}

TEST_CASE_FIXTURE(paced_rounds, "round_pacer: the wait ends 1 ms after a slow round") {
  run(3, 2, 50ms);
  CHECK(pacer.timeout(now + 300us) == 700us);
  CHECK(pacer.timeout(now + 2ms) == 0us);
}

TEST_CASE_FIXTURE(paced_rounds, "round_pacer: a vote ends the wait of one round") {
  run(3, 2);
  pacer.arrived(0);
  CHECK(pacer.timeout(now) == 0us);
  run(3, 2);
  CHECK(pacer.timeout(now) == 400us);
}

TEST_CASE_FIXTURE(paced_rounds, "round_pacer: large jobs do not wait") {
  run(100, 0);
  for (auto i = 0; i < 3; ++i)
    pacer.arrived(11);
  CHECK(pacer.timeout(now) == 400us);
  pacer.arrived(15); // The mean is 12.
  CHECK(pacer.timeout(now) == 0us);
}

} // namespace troupe::storage
