#include "apps/run/silence_watch.hpp"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using troupe::apps::server_sign;

namespace {

struct watched_server {
  /// Looks now, and then every 100 ms for `length`.
  void shows(server_sign x, troupe::duration length = {}) {
    watch.saw(x, now);
    for (const auto end = now + length; now < end;)
      watch.saw(x, now += 100ms);
  }

  troupe::apps::silence_watch watch{10s};
  troupe::time_point now{};
};

} // namespace

TEST_CASE_FIXTURE(watched_server, "silence_watch: a server hangs after the whole time") {
  shows(server_sign::answered, 5s);
  shows(server_sign::silent, 9'900ms);
  CHECK_FALSE(watch.is_hung());
  shows(server_sign::silent, 100ms);
  CHECK(watch.is_hung());
}

TEST_CASE_FIXTURE(
  watched_server, "silence_watch: each sign of life starts the time anew") {
  for (const auto life : {server_sign::answered, server_sign::connected}) {
    shows(life);
    shows(server_sign::silent, 9s);
    CHECK_FALSE(watch.is_hung());
  }
  shows(server_sign::silent, 1s);
  CHECK(watch.is_hung());
}

TEST_CASE_FIXTURE(watched_server, "silence_watch: a starting server is not silent") {
  shows(server_sign::absent, 1min);
  shows(server_sign::connected);
  shows(server_sign::silent, 1min);
  CHECK_FALSE(watch.is_hung());
}

TEST_CASE_FIXTURE(
  watched_server, "silence_watch: a server that closed its port starts anew") {
  shows(server_sign::answered);
  shows(server_sign::absent);
  shows(server_sign::silent, 1min);
  CHECK_FALSE(watch.is_hung());
}

TEST_CASE_FIXTURE(watched_server, "silence_watch: an answer to a node ends the start") {
  shows(server_sign::silent, 1min);
  watch.answered_node();
  shows(server_sign::silent, 9s);
  CHECK_FALSE(watch.is_hung());
  shows(server_sign::silent, 1s);
  CHECK(watch.is_hung());
}

TEST_CASE_FIXTURE(
  watched_server, "silence_watch: a pause of the watcher does not count") {
  shows(server_sign::answered);
  shows(server_sign::silent, 1s);
  now += 1h;
  shows(server_sign::silent, 8s);
  CHECK_FALSE(watch.is_hung());
}
