// Reads that the pipeline answers itself, because the rows are near.

#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using troupe::test::pipeline_fixture;

namespace {

struct one_value final : near_rows {
  void prefetch(std::span<const parsed_commands>) override {}
  [[nodiscard]] std::optional<seen_record>
  read(const parsed_command&, const seen_records* seen, std::string& out) override {
    for_slaves = seen != nullptr;
    out += reply.value_or("");
    return reply ? std::optional{shows} : std::nullopt;
  }
  bool for_slaves = false; ///< Of the last read.
  seen_record shows{shard_id{1}, {}};
  std::optional<std::string> reply = "near\r\n"; ///< None: the shard must be asked.
};

struct near_fixture : pipeline_fixture {
  near_fixture() { rows = &value; }
  one_value value;
};

} // namespace

TEST_CASE_FIXTURE(near_fixture, "near_rows: a read needs no request") {
  CHECK(ask("GET b") == "near\r\n");
  CHECK(request_count() == 0);
}

TEST_CASE_FIXTURE(near_fixture, "near_rows: a read does not overtake writes") {
  config.overlap = overlap_mode::all;
  restart();
  CHECK(ask("SET b 1").empty());
  CHECK(ask("GET c").empty());
  CHECK(request_count() == 2);
  answer(1, "+OK\r\n");
  answer(2, "far\r\n");
  CHECK(pipeline.take_replies() == "+OK\r\nfar\r\n");
  CHECK(ask("GET b") == "near\r\n");
}

TEST_CASE_FIXTURE(near_fixture, "near_rows: a read overtakes only reads of other slots") {
  value.reply.reset();
  CHECK(ask("GET b").empty());
  value.reply = "near\r\n";
  CHECK(ask("GET c").empty()); // Its reply waits for its turn.
  CHECK(request_count() == 1);
  CHECK(ask("GET b").empty());
  CHECK(request_count() == 2);
  answer(1, "far\r\n");
  CHECK(pipeline.take_replies() == "far\r\nnear\r\n");
}

TEST_CASE_FIXTURE(
  near_fixture,
  "near_rows: after READONLY, a slave's rows are near, but overtake nothing") {
  CHECK(ask("READONLY") == "+OK\r\n");
  value.shows.at = {epoch{1}, lsn{9}};
  CHECK(ask("GET b") == "near\r\n");
  CHECK(value.for_slaves);
  value.reply.reset();
  CHECK(ask("GET b").empty());
  CHECK(out.requests.back().seen == value.shows);
  value.reply = "near\r\n";
  CHECK(ask("GET c").empty()); // It might be older than the reply to come.
  CHECK(request_count() == 2);
}

// The shard must be asked when the lease has ended or a row is only on disk. That can
// happen in the middle of a pipeline.
TEST_CASE_FIXTURE(near_fixture, "near_rows: few large replies are under way afterwards") {
  config.output_max = mib(1);
  restart();
  value.reply = std::string(kib(300).bytes, 'x');
  CHECK(ask("GET b") == value.reply);
  value.reply.reset();
  for (auto i = 0; i < 8 && pipeline.wants_input(); ++i)
    CHECK(ask("GET b").empty());
  CHECK(request_count() == 4);
}
