#include "apps/redis/batch_writer.hpp"

#include <deque>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::apps::redis;

namespace {

struct writer_fixture {
  std::deque<std::string> replies;
  std::vector<std::size_t> step_counts; ///< Of each batch that was sent.
  target_database into{};
  error objection;
  std::uint64_t position = 0;
  batch_writer writer{
    [this](std::span<const slot_call> calls) { return answer(calls); }, 1,
    [this] { return objection; }};

  std::vector<std::string> answer(std::span<const slot_call> calls) {
    auto result = std::vector<std::string>{};
    for (const auto& x : calls) {
      step_counts.push_back(
        router::redis::decode_data_command(x.what.bytes).value().arguments.size() - 1);
      REQUIRE(!replies.empty());
      result.push_back(replies.front() + "\r\n");
      replies.pop_front();
    }
    return result;
  }

  void add(std::initializer_list<std::string_view> keys) {
    for (const auto key : keys)
      REQUIRE(!writer.add(
        into,
        {storage::key_slot(key),
         router::redis::encode_request(std::array{std::string_view{"incr"}, key})},
        ++position));
  }
};

} // namespace

TEST_CASE_FIXTURE(writer_fixture, "batch_writer: what a master has left is sent again") {
  add({"a", "b", "a", "a"});
  replies = {":1", ":1", ":2"};
  CHECK(writer.done_position() == 0);
  CHECK(!writer.flush());
  CHECK(step_counts == std::vector<std::size_t>{1, 3, 2});
  CHECK(writer.done_position() == 4);
}

TEST_CASE_FIXTURE(
  writer_fixture, "batch_writer: a batch that is refused as a whole is halved") {
  add({"a", "a", "a", "a"});
  replies = {"-ERR too large", ":2", "-ERR too large", ":1", "-ERR too large"};
  CHECK(
    sentence_of(writer.flush())
    == "cannot apply INCR \"a\": the cluster says ERR too large");
  CHECK(step_counts == std::vector<std::size_t>{4, 2, 2, 1, 1});
  CHECK(writer.done_position() == 0);
}

TEST_CASE_FIXTURE(writer_fixture, "batch_writer: a step that fails is named") {
  add({"{a}1", "{a}2"});
  replies = {"-STEP 1 OOM full"};
  CHECK(
    sentence_of(writer.flush())
    == "cannot apply INCR \"{a}2\": the cluster says OOM full");
}

TEST_CASE_FIXTURE(
  writer_fixture, "batch_writer: it sends nothing unless the record was saved") {
  add({"a"});
  objection = fail(ec::cancelled, "taken over");
  CHECK(writer.flush() == ec::cancelled);
  CHECK(step_counts.empty());
}

TEST_CASE_FIXTURE(
  writer_fixture, "batch_writer: a full cache evicts, and gets the batch again") {
  into.terms.policy = router::redis::eviction_policy::allkeys_lru;
  add({"a"});
  replies = {"-STEP 0 OOM full", "+OK", ":1"};
  CHECK(!writer.flush());
  CHECK(replies.empty());
}
