#include "router/calls/message_calls.hpp"
#include "router/grpc/client/suspect_gate.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::grpc {

namespace {

using namespace std::chrono_literals;

struct gated_worker {
  bool enters(
    std::uint64_t number, std::uint32_t losses = 1, const std::string& method = "M") {
    const auto why = gate.enter({{}, number}, method, losses, now);
    CHECK((!why || detail_of(why) == attempt_detail::no_room));
    return !why;
  }
  void end(std::uint64_t number) { gate.ended({{}, number}, now); }
  bool is_blamed(std::uint64_t number) {
    return detail_of(gate.lost({{}, number}, fail(ec::link_lost, "")))
           == attempt_detail::worker_lost_alone;
  }

  suspect_gate gate;
  time_point now{1h};
};

} // namespace

TEST_CASE_FIXTURE(
  gated_worker, "suspect_gate: only the suspect that is alone is blamed") {
  CHECK(enters(1));
  CHECK_FALSE(enters(2));
  end(1);
  CHECK(enters(2));
  now += 5s; // It hangs.
  CHECK_FALSE(enters(3));
  now += 8s;
  CHECK_FALSE(is_blamed(9));
  CHECK(is_blamed(2));
  CHECK(enters(3));
}

TEST_CASE_FIXTURE(
  gated_worker, "suspect_gate: slow innocent messages do not run one by one") {
  REQUIRE(enters(1));
  now += 2s;
  end(1);
  for (auto i = 2U; i < 10; ++i, now += suspect_gate::short_time_alone)
    CHECK(enters(i));
  SUBCASE("another method has its full time") { CHECK(enters(10, 1, "N")); }
  SUBCASE("so has a second loss") { CHECK(enters(10, 2)); }
  now += 5s;
  CHECK_FALSE(enters(11));
  CHECK_FALSE(is_blamed(9));
}

TEST_CASE_FIXTURE(
  gated_worker, "suspect_gate: a worker that goes on clears the suspect") {
  for (auto losses = 1U; losses <= 3; ++losses) {
    REQUIRE(enters(1, losses));
    now += suspect_gate::long_time_alone;
    gate.answered(now);
    CHECK(is_blamed(1) == (losses == 3));
  }
}

TEST_CASE_FIXTURE(
  gated_worker, "suspect_gate: a culprit's neighbours get no second loss") {
  const auto lose = [this](std::uint64_t number) {
    return detail_of(gate.lost({{}, number}, fail(ec::link_lost, "")));
  };
  for (auto i = 1U; i <= 2; ++i, now += suspect_gate::long_time_alone)
    REQUIRE(enters(i));
  REQUIRE(enters(3, 1, "N"));
  CHECK(lose(1) == attempt_detail::none);
  CHECK(lose(3) == attempt_detail::worker_lost_alone);
  CHECK(lose(2) == attempt_detail::none);
  CHECK(
    lose(4) == attempt_detail::worker_lost); // It was no suspect, and may be the cause.
}

TEST_CASE_FIXTURE(gated_worker, "suspect_gate: a late killer gets no other one parked") {
  REQUIRE(enters(1, 2));
  now += suspect_gate::long_time_alone;
  REQUIRE(enters(2, 2));
  SUBCASE("it still runs") {
    CHECK_FALSE(is_blamed(1));
    CHECK_FALSE(is_blamed(2));
  }
  SUBCASE("it was only slow") {
    end(1);
    CHECK(is_blamed(2));
  }
}

} // namespace troupe::router::grpc
