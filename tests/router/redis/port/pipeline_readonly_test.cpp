// What a client sees after READONLY.

#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using troupe::test::pipeline_fixture;

namespace {

/// The keys "b" and "{b}2" are in shard 1.
struct readonly_fixture : pipeline_fixture {
  readonly_fixture() { CHECK(ask("READONLY") == "+OK\r\n"); }

  /// Shard 1 answers with a state of this position.
  void answer_as_of(std::uint64_t ticket, std::uint64_t seq, std::string reply) {
    end(ticket, {data_status::done, shard_id{1}, std::move(reply), record(seq), {}});
  }

  static storage::position record(std::uint64_t seq) { return {epoch{1}, lsn{seq}}; }

  [[nodiscard]] const pipeline_request& last() const { return out.requests.back(); }
};

} // namespace

TEST_CASE_FIXTURE(
  readonly_fixture,
  "pipeline: slaves answer reads, and must show the client's last write") {
  CHECK(ask("GET b").empty());
  CHECK(last().for_slaves);
  CHECK(last().seen == seen_record{shard_id{1}, {}});
  answer_as_of(1, 5, "$-1\r\n");
  CHECK(ask("SET b 1") == "$-1\r\n");
  CHECK(!last().for_slaves);
  answer_as_of(2, 9, "+OK\r\n");
  CHECK(ask("GET {b}2") == "+OK\r\n");
  CHECK(last().for_slaves);
  CHECK(last().seen == seen_record{shard_id{1}, record(9)});
}

TEST_CASE_FIXTURE(
  readonly_fixture,
  "pipeline: while a write is under way, reads follow it to the master") {
  CHECK(ask("SET b 1").empty());
  CHECK(ask("GET b").empty());
  CHECK(!last().for_slaves);
}

TEST_CASE_FIXTURE(
  readonly_fixture,
  "pipeline: a reply that is older than the one before it is read again") {
  CHECK(ask("GET b").empty());
  CHECK(ask("GET {b}2").empty());
  answer_as_of(2, 8, "old\r\n");
  answer_as_of(1, 9, "new\r\n");
  CHECK(pipeline.take_replies() == "new\r\n");
  REQUIRE(request_count() == 3);
  CHECK(last().ticket == 2);
  CHECK(last().seen == seen_record{shard_id{1}, record(9)});
  answer_as_of(2, 9, "new, too\r\n");
  CHECK(pipeline.take_replies() == "new, too\r\n");
  CHECK(pipeline.in_flight_count() == 0);
  CHECK(pipeline.reply_bytes() == 0);
}

TEST_CASE_FIXTURE(
  readonly_fixture, "pipeline: what was read before READONLY is not forgotten") {
  CHECK(ask("READWRITE") == "+OK\r\n");
  CHECK(ask("GET b").empty());
  CHECK(!last().for_slaves);
  answer_as_of(1, 9, "9\r\n");
  CHECK(ask("READONLY") == "9\r\n+OK\r\n");
  CHECK(ask("GET b").empty());
  CHECK(last().seen == seen_record{shard_id{1}, record(9)});
}

TEST_CASE_FIXTURE(
  readonly_fixture, "pipeline: a lost record is reported once, and then forgotten") {
  CHECK(ask("SET b 1").empty());
  answer_as_of(1, 9, "+OK\r\n");
  CHECK(ask("GET b") == "+OK\r\n");
  end(2, {data_status::record_lost, shard_id{1}, {}, {}, "shard 1 has lost data"});
  CHECK(pipeline.take_replies() == "-LOST shard 1 has lost data\r\n");
  CHECK(ask("GET b").empty());
  CHECK(last().seen == seen_record{shard_id{1}, {}});
}

TEST_CASE_FIXTURE(
  readonly_fixture,
  "pipeline: a node answers for the slots that it holds, and redirects the "
  "others") {
  view = seen_by(4); // It holds nothing.
  CHECK(ask("CLUSTER KEYSLOT b") == ":3300\r\n");
  CHECK(ask("CLUSTER MYID").starts_with("$40\r\n"));
  CHECK(!ask("CLUSTER SLOTS").empty());
  CHECK(ask("GET b") == "-MOVED 3300 127.0.0.1:7501\r\n");
  view = seen_by(3);
  CHECK(ask("GET b").empty());
  CHECK(last().for_slaves);
  CHECK(ask("SET b 1") == "");
  answer_as_of(1, 9, "$-1\r\n");
  CHECK(pipeline.take_replies() == "$-1\r\n-MOVED 3300 127.0.0.1:7501\r\n");
}
