#include "router/backups/upload_queue.hpp"

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

struct ordered_uploads {
  using copies = std::vector<upload_queue::copy>;

  upload_order order{{5, 1}, 77, {}, {shard_id{1}, shard_id{2}}};
  upload_queue::copy first{shard_id{1}, 77};
  upload_queue::copy second{shard_id{2}, 77};
  upload_queue queue;
  upload_queue::output begun = queue.ordered(order, time_point{});
};

} // namespace

TEST_CASE_FIXTURE(
  ordered_uploads, "upload_queue: it uploads each copy once, and removes it") {
  CHECK(begun.start.value().shards.front() == shard_id{1});
  CHECK(!queue.ordered(order, time_point{1s}).start);
  const auto out = queue.ended(first, {true, {"one"}});
  CHECK(out.remove == copies{first});
  CHECK(out.start.value().shards.front() == shard_id{2});
  CHECK(!queue.ordered(order, time_point{2s}).report.has_ended);
  CHECK(!queue.ended(second, {true, {"two"}}).start);
  CHECK(
    queue.ordered(order, time_point{3s}).report.stored
    == std::vector<std::string>{"one", "two"});
}

TEST_CASE_FIXTURE(ordered_uploads, "upload_queue: a failure frees all copies") {
  CHECK(queue.ended(first, {true, {}, "full"}).remove == copies{first, second});
  CHECK(queue.ordered(order, time_point{1s}).report.failure == "full");
}

TEST_CASE_FIXTURE(ordered_uploads, "upload_queue: it keeps copies until the lease ends") {
  CHECK(queue.tick(queue.wake_at()).keep == copies{first, second});
  const auto out = queue.tick(time_point{order_lease});
  CHECK(out.cancels);
  CHECK(out.remove == copies{first, second});
  CHECK(queue.wake_at() == time_point::max());
  const auto late = queue.ordered(order, time_point{1min});
  CHECK(!late.start);
  CHECK(late.report.needs_new_cut);
}

TEST_CASE_FIXTURE(ordered_uploads, "upload_queue: a later run ends an earlier one") {
  CHECK(!queue.run_began(5).cancels);
  CHECK(queue.run_began(9).cancels);
  CHECK(!queue.ended(first, {true, {"one"}}).start);
  order.number.attempt = 2;
  const auto out = queue.ordered(order, time_point{1s});
  CHECK(!out.start);
  CHECK(out.report.failure == "a later backup has begun");
  CHECK(!out.report.needs_new_cut);
}

} // namespace troupe::router::test
