#include "router/redis/pubsub/inboxes.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

struct inboxes_fixture {
  static constexpr auto fast = listener_id{1};
  static constexpr auto slow = listener_id{2};

  pubsub_inboxes inboxes{{.subscriber_buffer_max = kib(64), .buffers_max = kib(100)}};
  int wake_count = 0;

  inboxes_fixture() {
    inboxes.open(fast, [this] { ++wake_count; });
    inboxes.open(slow, [] {});
  }

  std::size_t add(std::size_t bytes, const std::vector<listener_id>& receivers) {
    const auto message = std::make_shared<const pubsub_message>(
      pubsub_message{{}, std::string(bytes, 'x')});
    auto all = std::vector<pubsub_core::delivery>{};
    for (const auto to : receivers)
      all.push_back({to, message});
    return inboxes.add(all);
  }
};

TEST_CASE_FIXTURE(
  inboxes_fixture, "pubsub_inboxes: wake once for mail that is taken together") {
  add(10, {fast});
  add(10, {fast});
  CHECK(wake_count == 1);
  CHECK(inboxes.take(fast, 1).has_more);
  add(10, {fast});
  CHECK(wake_count == 2);
  CHECK(inboxes.take(fast, 1'000).messages.size() == 2);
  CHECK(inboxes.bytes() == 0);
}

TEST_CASE_FIXTURE(inboxes_fixture, "pubsub_inboxes: only the slow subscriber overflows") {
  auto overflow_count = std::size_t{0};
  for (auto i = 0; i < 10; ++i) {
    overflow_count += add(20'000, {fast, slow});
    CHECK(inboxes.take(fast, 1).messages.size() == 1);
  }
  CHECK(overflow_count == 1);
  CHECK(inboxes.take(slow, 1).has(pubsub_signal::lost));
  CHECK(inboxes.bytes() == 0);
}

TEST_CASE_FIXTURE(inboxes_fixture, "pubsub_inboxes: count a shared message once") {
  CHECK(add(60'000, {fast, slow}) == 0);
}

TEST_CASE_FIXTURE(
  inboxes_fixture, "pubsub_inboxes: the largest goes when all are too large") {
  CHECK(add(60'000, {slow}) == 0);
  CHECK(add(50'000, {fast}) == 1);
  CHECK(inboxes.take(slow, 1).has(pubsub_signal::lost));
  CHECK(inboxes.take(fast, 1).messages.size() == 1);
}

} // namespace

} // namespace troupe::router
