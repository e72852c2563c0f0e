// Commands that are parsed in batches, before the first of them is executed.

#include "actors/base/random.hpp"
#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <array>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using troupe::test::pipeline_fixture;

namespace {

using command_words = std::vector<std::string>;

std::string array_of(const command_words& words) {
  auto result = std::string{};
  put_array(result, words.size());
  for (const auto& x : words)
    put_bulk(result, x);
  return result;
}

std::string gets_of(std::string_view keys) {
  auto result = std::string{};
  for (const auto key : keys)
    result += array_of({"GET", {key}});
  return result;
}

/// Replies with the key, except for "far". Its trace shows a prefetch as "(keys)".
struct traced_rows final : near_rows {
  void prefetch(std::span<const parsed_commands> groups) override {
    trace += '(';
    for (const auto group : groups)
      for (const auto& x : group)
        trace += x.what.arguments.front();
    trace += ')';
  }

  [[nodiscard]] std::optional<seen_record>
  read(const parsed_command& x, const seen_records*, std::string& out) override {
    const auto key = x.what.arguments.front();
    if (key == "far")
      return std::nullopt;
    trace += key;
    out += key;
    return seen_record{shard_id{1}, {}};
  }

  std::string trace;
};

struct batch_fixture : pipeline_fixture {
  batch_fixture() { rows = &traced; }

  bool look_ahead(resp_pipeline& of, std::string_view bytes) {
    std::ranges::copy(bytes, of.space(bytes.size()).begin());
    return of.look_ahead(bytes.size(), batch);
  }

  traced_rows traced;
  command_batch batch;
};

/// Sends the commands, as arrays or as lines, and answers their requests in a random order.
/// Returns all that the pipeline has done.
std::string course_of(
  const std::vector<command_words>& commands, bool as_arrays, random_source random) {
  auto x = batch_fixture{};
  x.config.in_flight_max = random.between(1, 40);
  x.restart();
  auto input = std::string{};
  for (const auto& words : commands)
    input += as_arrays ? array_of(words) : fmt::format("{}\r\n", fmt::join(words, " "));
  x.receive(input);
  auto result = std::string{};
  auto open = std::vector<std::uint64_t>{};
  for (;;) {
    for (const auto& each : x.out.requests) {
      result += fmt::format("[{} {}]", each.ticket, each.what.bytes);
      open.push_back(each.ticket);
    }
    x.out.requests.clear();
    result += x.pipeline.take_replies();
    if (open.empty())
      return result + fmt::format("{} {}", x.out.command_count, x.out.rejected_count);
    std::swap(open[random.below(open.size())], open.back());
    x.answer(open.back(), fmt::format("<{}>", open.back()));
    open.pop_back();
  }
}

} // namespace

TEST_CASE_FIXTURE(
  batch_fixture, "command_batch: rows are fetched before the first read") {
  receive(gets_of("abc") + array_of({"PING"}) + gets_of("de"));
  CHECK(traced.trace == "(abc)abc(de)de");
  CHECK(pipeline.take_replies() == "abc+PONG\r\nde");
  CHECK(out.command_count == 6);
}

TEST_CASE_FIXTURE(batch_fixture, "command_batch: a long pipeline takes several") {
  const auto keys = std::string(command_batch::capacity, 'a');
  receive(gets_of(keys + "b"));
  CHECK(traced.trace == "(" + keys + ")" + keys + "(b)b");
}

TEST_CASE_FIXTURE(batch_fixture, "command_batch: connections can share one") {
  auto other = resp_pipeline{config, 18, "127.0.0.1:50001"};
  CHECK(look_ahead(pipeline, gets_of("ab")));
  CHECK_FALSE(look_ahead(other, gets_of("c") + "GET d\r\n"));
  CHECK(traced.trace.empty());
  traced.prefetch(std::array{pipeline.ahead(), other.ahead()});
  pipeline.take_ahead({view, info, rows}, out);
  other.take_ahead({view, info, rows}, out);
  CHECK(traced.trace == "(abc)abc(d)d");
  CHECK(pipeline.take_replies() == "ab");
  CHECK(other.take_replies() == "cd");
}

TEST_CASE_FIXTURE(batch_fixture, "command_batch: another event executes nothing twice") {
  CHECK(look_ahead(pipeline, gets_of("ab")));
  pipeline.stop();
  pipeline.resume({view, info, rows}, out);
  CHECK(pipeline.ahead().empty());
  pipeline.take_ahead({view, info, rows}, out);
  CHECK(pipeline.take_replies() == "ab");
  CHECK(pipeline.finished());
}

TEST_CASE_FIXTURE(
  batch_fixture, "command_batch: a client that is gone leaves no commands") {
  CHECK(look_ahead(pipeline, gets_of("ab")));
  pipeline.abandon();
  CHECK(pipeline.ahead().empty());
}

TEST_CASE_FIXTURE(batch_fixture, "command_batch: the limit for replies holds within it") {
  config.output_max = kib(1);
  restart();
  const auto get = array_of({"GET", std::string(600, 'k')});
  receive(get + get + get);
  CHECK(pipeline.take_replies().size() == 1'200);
  CHECK_FALSE(pipeline.is_drained());
  pipeline.resume({view, info, rows}, out);
  CHECK(pipeline.take_replies().size() == 600);
  CHECK(pipeline.is_drained());
}

TEST_CASE_FIXTURE(batch_fixture, "command_batch: a revoked key ends the reads at once") {
  auto is_valid = true;
  const auto keys = key_check{
    [&](std::string_view, std::string_view) -> expected<actors::client_identity> {
      if (!is_valid)
        return fail(ec::unauthorized, "revoked");
      return actors::client_identity{actors::key_role::app, "x", nullptr};
    }};
  static_cast<void>(look_ahead(pipeline, array_of({"AUTH", "secret"})));
  pipeline.take_ahead({view, info, rows, &keys, 1}, out);
  CHECK(pipeline.take_replies() == "+OK\r\n");
  CHECK(look_ahead(pipeline, gets_of("ab")));
  is_valid = false;
  pipeline.take_ahead({view, info, rows, &keys, 2}, out);
  const auto refusal = error_reply("NOAUTH Authentication required.");
  CHECK(pipeline.take_replies() == refusal + refusal);
}

// Inline commands are never in a batch.
TEST_CASE("command_batch: it changes no reply, no request and no order") {
  const auto choices = std::vector<command_words>{
    {"GET", "a"},
    {"GET", "b"},
    {"get", "c"},
    {"GET", "far"},
    {"SET", "a", "1"},
    {"INCR", "b"},
    {"PING"},
    {"GET"},
    {"MGET", "a", "b"},
    {"NOTHING"},
    {"HRANDFIELD", "far"},
    {"SET", "a", "1", "XX", "NX"}};
  auto random = random_source{7};
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    auto commands = std::vector<command_words>(random.between(1, 100));
    const auto variety = random.between(4, choices.size());
    for (auto& x : commands)
      x = choices[random.below(variety)];
    REQUIRE(
      course_of(commands, true, random_source{seed})
      == course_of(commands, false, random_source{seed}));
  }
}
