#include "actors/net/socket_poller_io.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>

#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

constexpr auto socket_count = std::size_t{200};

/// A pair of sockets, of which the poller watches one.
struct watched final : socket_owner {
  explicit watched(socket_poller& poller) {
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
    REQUIRE(poller.add(ends[0], *this));
  }
  ~watched() {
    for (const auto x : ends)
      ::close(x);
  }

  void input_arrived(bool ended) override {
    ++input_count;
    has_ended = has_ended || ended;
  }
  void output_possible() override {}

  std::array<int, 2> ends{};
  std::size_t input_count = 0;
  bool has_ended = false;
};

struct many_sockets {
  many_sockets() {
    while (sockets.size() < socket_count)
      sockets.emplace_back(poller);
  }

  [[nodiscard]] std::size_t input_count() const {
    auto result = std::size_t{0};
    for (const auto& x : sockets)
      result += x.input_count;
    return result;
  }

  /// Runs all handlers, and returns the largest number of inputs that one has reported.
  std::size_t largest_portion() {
    auto result = std::size_t{0};
    for (auto before = input_count(); context.poll_one() > 0; before = input_count())
      result = std::max(result, input_count() - before);
    return result;
  }

  boost::asio::io_context context;
  socket_poller poller{context};
  std::deque<watched> sockets;
};

} // namespace

TEST_CASE_FIXTURE(many_sockets, "socket_poller: reports input in portions") {
  for (const auto& x : sockets)
    REQUIRE(::write(x.ends[1], "x", 1) == 1);
  CHECK(largest_portion() < socket_count / 4);
  CHECK(input_count() == socket_count);
}

TEST_CASE_FIXTURE(many_sockets, "socket_poller: reports each input, and its end") {
  const auto& x = sockets.front();
  for (auto count = std::size_t{1}; count < 4; ++count) {
    REQUIRE(::write(x.ends[1], "x", 1) == 1);
    context.poll();
    CHECK(x.input_count == count);
  }
  CHECK(!x.has_ended);
  REQUIRE(::write(x.ends[1], "x", 1) == 1);
  REQUIRE(::shutdown(x.ends[1], SHUT_WR) == 0);
  context.poll();
  CHECK(x.has_ended);
}

TEST_CASE_FIXTURE(many_sockets, "socket_poller: drops the events of a removed socket") {
  for (const auto& x : sockets)
    REQUIRE(::write(x.ends[1], "x", 1) == 1);
  while (input_count() == 0)
    REQUIRE(context.poll_one() > 0);
  for (const auto& x : sockets)
    poller.remove(x.ends[0]);
  context.poll();
  CHECK(input_count() == 1);
}

TEST_CASE_FIXTURE(many_sockets, "socket_poller: repeats reports in portions") {
  for (const auto& x : sockets)
    poller.report_soon(x.ends[0]);
  CHECK(largest_portion() < socket_count / 4);
  CHECK(input_count() == socket_count);
}

TEST_CASE_FIXTURE(many_sockets, "socket_poller: reports nothing once it is closed") {
  for (const auto& x : sockets)
    poller.report_soon(x.ends[0]);
  poller.close();
  CHECK(largest_portion() == 0);
}

} // namespace troupe::actors
