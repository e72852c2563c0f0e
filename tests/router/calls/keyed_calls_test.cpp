#include "router/calls/keyed_calls.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace std::chrono_literals;
using verdict = keyed_calls::verdict;

namespace {

const auto keys_start = time_point{} + 1h;

call_id id(std::uint64_t key) { return {caller_id{uuid{0, key}}, 1}; }

void execute(keyed_calls& calls, std::uint64_t key, std::string content) {
  calls.started(id(key));
  calls.finished({.id = id(key), .content = std::move(content)}, keys_start);
}

} // namespace

TEST_CASE("keyed_calls: a repeat waits for the result, and later gets it") {
  auto calls = keyed_calls{{}};
  CHECK(calls.find(id(1)).verdict == verdict::unknown);
  calls.started(id(1));
  CHECK(calls.find(id(1)).verdict == verdict::running);
  calls.finished({.id = id(1), .content = "done"}, keys_start);
  const auto again = calls.find(id(1));
  CHECK(again.verdict == verdict::finished);
  CHECK(again.result->content == "done");
  CHECK(calls.find(id(2)).verdict == verdict::unknown);
}

TEST_CASE(
  "keyed_calls: a result is forgotten after its retention, a running call never") {
  auto calls = keyed_calls{{.retention = 10s}};
  execute(calls, 1, "done");
  calls.started(id(2));
  calls.tick(keys_start + 9s);
  CHECK(calls.find(id(1)).verdict == verdict::finished);
  calls.tick(keys_start + 10s);
  CHECK(calls.find(id(1)).verdict == verdict::unknown);
  CHECK(calls.find(id(2)).verdict == verdict::running);
  CHECK(calls.result_bytes() == 0);
}

TEST_CASE("keyed_calls: without room the oldest results go, but their calls stay known") {
  auto calls = keyed_calls{{.result_bytes_max = kib(1), .retention = 10s}};
  for (auto key = 1U; key <= 5; ++key)
    execute(calls, key, std::string(400, 'x'));
  CHECK(calls.result_bytes() <= 1'024);
  const auto oldest = calls.find(id(1));
  REQUIRE(oldest.verdict == verdict::finished);
  CHECK(oldest.result->outcome == outcome::failed);
  CHECK(oldest.result->code == ec::link_lost);
  CHECK(calls.find(id(5)).result->outcome == outcome::answered);
  calls.tick(keys_start + 10s);
  CHECK(calls.result_bytes() == 0);
  execute(calls, 6, "done");
  CHECK(calls.find(id(6)).result->content == "done");
}

TEST_CASE("keyed_calls: their number is bounded") {
  auto calls = keyed_calls{{.keys_max = 2}};
  execute(calls, 1, "");
  CHECK_FALSE(calls.full());
  calls.started(id(2));
  CHECK(calls.full());
}

TEST_CASE("keyed_calls: a client's key with another request is refused") {
  auto calls = keyed_calls{{.retention = 10s}};
  auto first = invocation{};
  first.id = id(1);
  first.content = "a";
  first.keyed = true;
  auto other = first;
  other.content = "b";
  calls.started(first);
  CHECK(calls.find(first).verdict == verdict::running);
  CHECK(calls.find(other).result.value().app_code == "key_reused");
  calls.finished({.id = id(1), .content = "done"}, keys_start);
  CHECK(calls.find(other).result.value().app_code == "key_reused");
  CHECK(calls.find(first).result.value().content == "done");
  calls.tick(keys_start + 10s);
  CHECK(calls.find(other).verdict == verdict::unknown);

  first.attachments.emplace("job-run", "x/1"); // The job may have been replaced since.
  calls.started(first);
  CHECK(calls.find(other).verdict == verdict::running);
}
